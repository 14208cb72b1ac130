# PostgreSQL and Redis as services of AWS, for the environments that link to this file.

variable "cache_password" {
  description = "Redis's password, as in the file cache.password; in TF_VAR_cache_password, never in a file here."
  type        = string
  sensitive   = true
}

module "database" {
  source         = "../modules/database"
  name           = "aureole-${local.environment}"
  vpc_id         = module.network.vpc_id
  subnet_ids     = module.network.private_subnet_ids
  client_cidr    = module.network.cidr
  instance_class = local.database.instance_class
  storage_gib    = local.database.storage_gib
  standby        = local.database.standby
  backup_days    = local.database.backup_days
  protect        = local.database.protect
}

module "cache" {
  source      = "../modules/cache"
  name        = "aureole-${local.environment}"
  vpc_id      = module.network.vpc_id
  subnet_ids  = module.network.private_subnet_ids
  client_cidr = module.network.cidr
  password    = var.cache_password
  node_type   = local.cache.node_type
  nodes       = local.cache.nodes
}

output "archive" {
  description = "For places.yaml, or the chart's archive.url."
  value       = module.database.url
}

output "archive_administrator_secret" {
  description = "The secret with the password of PostgreSQL's administrator, in Secrets Manager."
  value       = module.database.administrator_secret
}

output "cache" {
  description = "For places.yaml, or the chart's cache.url."
  value       = module.cache.url
}

output "network" {
  description = "For places.yaml, or the chart's services.network."
  value       = module.network.cidr
}
