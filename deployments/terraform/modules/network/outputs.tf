output "vpc_id" {
  description = "The network."
  value       = aws_vpc.this.id
}

output "private_subnet_ids" {
  description = "Subnets for machines, one per zone."
  value       = aws_subnet.private[*].id
}

output "public_subnet_ids" {
  description = "Subnets for load balancers, one per zone."
  value       = aws_subnet.public[*].id
}

output "cidr" {
  description = "CIDR range of the network."
  value       = aws_vpc.this.cidr_block
}
