# The sizes of the environment dev. Its PostgreSQL and Redis are pods, so it has no link to services.tf.

locals {
  environment = "dev"

  network = {
    cidr             = "10.40.0.0/16"
    zones            = 2
    gateway_per_zone = false
  }
  cluster = {
    steady_count    = 1
    steady_types    = ["m7i.xlarge"]
    workers_min     = 1
    workers_max     = 2
    worker_types    = ["c7i.large"]
    worker_capacity = "SPOT"
  }
  bucket = {
    noncurrent_days = 7
  }
}

variable "namespace" {
  description = "Namespace of the platform. Its coordinators get the role for the bucket of blobs."
  type        = string
  default     = "aureole-dev"
}
