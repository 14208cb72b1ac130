# The sizes of the environment staging. The other files here are links into ../environment.

locals {
  environment = "staging"

  network = {
    cidr             = "10.41.0.0/16"
    zones            = 3
    gateway_per_zone = false
  }
  cluster = {
    steady_count    = 3
    steady_types    = ["m7i.large"]
    workers_min     = 2
    workers_max     = 4
    worker_types    = ["c7i.xlarge"]
    worker_capacity = "SPOT"
  }
  database = {
    instance_class = "db.t4g.medium"
    storage_gib    = 20
    standby        = false
    backup_days    = 7
    protect        = false
  }
  cache = {
    node_type = "cache.t4g.micro"
    nodes     = 1
  }
  bucket = {
    noncurrent_days = 30
  }
}

variable "namespace" {
  description = "Namespace of the platform. Its coordinators get the role for the bucket of blobs."
  type        = string
  default     = "aureole-staging"
}
