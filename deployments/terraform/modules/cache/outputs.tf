output "url" {
  description = "The value for cache.url."
  value       = "rediss://${aws_elasticache_replication_group.this.primary_endpoint_address}:6379"
}
