variable "cluster" {
  description = "Name of the EKS cluster."
  type        = string
}

variable "region" {
  description = "AWS region of the provider."
  type        = string
}

variable "namespace" {
  description = "Namespace of the platform's pods."
  type        = string
}

variable "noncurrent_days" {
  description = "Days for which deleted blobs can be recovered."
  type        = number
  default     = 7
}
