# The sizes of the environment prod. The other files here are links into ../environment.

locals {
  environment = "prod"

  network = {
    cidr             = "10.42.0.0/16"
    zones            = 3
    gateway_per_zone = true
  }
  cluster = {
    steady_count    = 3
    steady_types    = ["m7i.xlarge"]
    workers_min     = 4
    workers_max     = 32
    worker_types    = ["c7i.2xlarge"]
    worker_capacity = "ON_DEMAND"
  }
  database = {
    instance_class = "db.m7g.large"
    storage_gib    = 100
    standby        = true
    backup_days    = 35
    protect        = true
  }
  cache = {
    node_type = "cache.m7g.large"
    nodes     = 3
  }
  bucket = {
    noncurrent_days = 90
  }
}

variable "namespace" {
  description = "Namespace of the platform. Its coordinators get the role for the bucket of blobs."
  type        = string
  default     = "aureole"
}
