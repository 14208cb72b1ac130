# What every environment has: a network, Kubernetes in it, and buckets. Aureole comes on top by kustomize or helm.
#
# Each environment's folder links to this file, and has its sizes in main.tf. A module in place of the links would
# change the address of every resource in existing states.

terraform {
  required_version = ">= 1.9"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = ">= 6.0, < 7.0"
    }
  }
}

provider "aws" {
  region = var.region

  default_tags {
    tags = { project = "aureole", environment = local.environment }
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

module "network" {
  source           = "../modules/network"
  name             = "aureole-${local.environment}"
  cidr             = local.network.cidr
  zones            = local.network.zones
  gateway_per_zone = local.network.gateway_per_zone
}

module "cluster" {
  source             = "../modules/cluster"
  name               = "aureole-${local.environment}"
  subnet_ids         = module.network.private_subnet_ids
  admin_cidrs        = var.admin_cidrs
  kubernetes_version = var.kubernetes_version
  steady_count       = local.cluster.steady_count
  steady_types       = local.cluster.steady_types
  workers_min        = local.cluster.workers_min
  workers_max        = local.cluster.workers_max
  worker_types       = local.cluster.worker_types
  worker_capacity    = local.cluster.worker_capacity
}

module "bucket" {
  source          = "../modules/bucket"
  name            = "aureole-${local.environment}"
  noncurrent_days = local.bucket.noncurrent_days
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
