output "url" {
  description = "The coordinators' depot.s3.url."
  value       = "s3://${module.bucket.name}/${local.prefix}"
}

output "chart_values" {
  description = "Values of the Helm chart that select this bucket and role, as YAML."
  value = yamlencode({
    objectStore = { url = "s3://${module.bucket.name}/${local.prefix}", region = var.region }
    coordinator = { serviceAccount = { create = true, name = local.account } }
  })
}
