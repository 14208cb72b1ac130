# The environment dev: a network, Kubernetes in it, and buckets. The platform comes on top by kustomize or helm.
# PostgreSQL and Redis are pods there.

terraform {
  required_version = ">= 1.9"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = ">= 5.60, < 6.0"
    }
  }
}

provider "aws" {
  region = var.region

  default_tags {
    tags = { project = "aureole", environment = "dev" }
  }
}

variable "region" {
  description = "AWS region of all resources."
  type        = string
}

variable "kubernetes_version" {
  description = "Version of Kubernetes, such as 1.35; the module's if none is given. One minor version at a time."
  type        = string
  default     = null
}

variable "admin_cidrs" {
  description = "Networks from which administrators reach the Kubernetes API; if empty, the API is private."
  type        = list(string)
  default     = []
}

variable "namespace" {
  description = "Namespace of the platform. Its coordinators get the role for the bucket of blobs."
  type        = string
  default     = "aureole-dev"
}

module "network" {
  source           = "../modules/network"
  name             = "aureole-dev"
  cidr             = "10.40.0.0/16"
  zones            = 2
  gateway_per_zone = false
}

module "cluster" {
  source             = "../modules/cluster"
  name               = "aureole-dev"
  subnet_ids         = module.network.private_subnet_ids
  admin_cidrs        = var.admin_cidrs
  kubernetes_version = var.kubernetes_version
  steady_count       = 1
  steady_types       = ["m7i.xlarge"]
  workers_min        = 1
  workers_max        = 2
  worker_types       = ["c7i.large"]
  worker_capacity    = "SPOT"
}

module "bucket" {
  source          = "../modules/bucket"
  name            = "aureole-dev"
  noncurrent_days = 7
}

# Empty until the chart gets `chart_values`. It has no switch: a forgotten variable would destroy the blobs' key.
module "blobs" {
  source    = "../modules/blobs"
  cluster   = module.cluster.name
  region    = var.region
  namespace = var.namespace
}

output "cluster" {
  description = "Name of the cluster, for `aws eks update-kubeconfig --name`."
  value       = module.cluster.name
}

output "bucket" {
  description = "Where backups go."
  value       = module.bucket.name
}

output "blobs" {
  description = "Where blobs go, for kustomize's store.yaml and for backups."
  value       = module.blobs.url
}

output "chart_values" {
  description = "Values of the chart that keep blobs in S3."
  value       = module.blobs.chart_values
}
