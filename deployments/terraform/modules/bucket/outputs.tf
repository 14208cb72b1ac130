output "name" {
  description = "Name of the bucket."
  value       = aws_s3_bucket.this.bucket
}

output "arn" {
  description = "The bucket, for policies."
  value       = aws_s3_bucket.this.arn
}

output "key_arn" {
  description = "The key that encrypts its objects, for policies."
  value       = aws_kms_key.this.arn
}

output "lifecycle_rules" {
  description = "The bucket's lifecycle rules."
  value       = aws_s3_bucket_lifecycle_configuration.this.rule
}
