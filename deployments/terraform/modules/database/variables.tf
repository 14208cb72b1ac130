variable "name" {
  description = "Name of the cluster that it belongs to."
  type        = string
}

variable "vpc_id" {
  description = "Id of the VPC."
  type        = string
}

variable "subnet_ids" {
  description = "Private subnets, one per zone."
  type        = list(string)

  validation {
    condition     = length(var.subnet_ids) >= 2
    error_message = "subnet_ids must name subnets of two zones at least."
  }
}

variable "client_cidr" {
  description = "CIDR range of the clients that may connect."
  type        = string

  validation {
    condition     = can(cidrhost(var.client_cidr, 0)) && !endswith(var.client_cidr, "/0")
    error_message = "client_cidr must be an IPv4 network, and not the whole internet."
  }
}

variable "engine_version" {
  description = "Version of PostgreSQL. Give only the major version to get minor upgrades."
  type        = string
  default     = "17"
}

variable "instance_class" {
  description = "Type of its machine."
  type        = string
  default     = "db.t4g.medium"
}

variable "storage_gib" {
  description = "Initial disk size in GiB. It can grow to four times that."
  type        = number
  default     = 20

  validation {
    condition     = var.storage_gib >= 20
    error_message = "storage_gib must be 20 or more."
  }
}

variable "standby" {
  description = "Whether to run a synchronous standby in another zone."
  type        = bool
  default     = true
}

variable "backup_days" {
  description = "Days of backups for point-in-time recovery, 1 to 35."
  type        = number
  default     = 14

  validation {
    condition     = var.backup_days >= 1 && var.backup_days <= 35
    error_message = "backup_days must be 1 to 35: history without a backup is not offered."
  }
}

variable "protect" {
  description = "Whether to enable deletion protection and take a final snapshot on deletion."
  type        = bool
  default     = true
}
