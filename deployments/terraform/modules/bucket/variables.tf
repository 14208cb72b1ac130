variable "name" {
  description = "Name of the cluster that it belongs to."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9-]{1,35}$", var.name))
    error_message = "name must be 2 to 36 lower-case letters, digits and hyphens: it is the prefix of the bucket's name."
  }
}

variable "noncurrent_days" {
  description = "Days for which replaced or deleted objects can be recovered."
  type        = number
  default     = 90

  validation {
    condition     = var.noncurrent_days >= 1
    error_message = "noncurrent_days must be 1 or more."
  }
}

variable "upload_days" {
  description = "Days after which incomplete uploads are aborted."
  type        = number
  default     = 7
}

variable "expire_days" {
  description = "Folders whose objects expire, each with its days. All other objects stay."
  type        = map(number)
  default     = {}

  validation {
    condition     = alltrue([for folder, days in var.expire_days : endswith(folder, "/") && days >= 1])
    error_message = "expire_days must map folders that end with / to 1 day or more."
  }
}
