# What the module makes, applied to a mock provider.

mock_provider "aws" {
  mock_resource "aws_s3_bucket" {
    defaults = { bucket = "test-blobs-1", arn = "arn:aws:s3:::test-blobs-1" }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-central-1:123456789012:key/1" }
  }
  mock_resource "aws_iam_role" {
    defaults = { arn = "arn:aws:iam::123456789012:role/test-coordinator" }
  }
}

variables {
  cluster   = "test"
  region    = "eu-central-1"
  namespace = "proofs"
}

run "only_shared_keys_expire" {
  assert {
    condition = {
      for rule in module.bucket.lifecycle_rules : rule.filter[0].prefix => rule.expiration[0].days
      if coalesce(rule.expiration[0].days, 0) > 0
    } == { "aureole/keys/" = 30 }
    error_message = "no rule expires blobs or the marks beside them"
  }
  assert {
    condition     = module.bucket.lifecycle_rules[0].abort_incomplete_multipart_upload[0].days_after_initiation == 1
    error_message = "incomplete uploads are aborted after a day"
  }
}

run "the_role_reaches_only_the_prefix_and_its_key" {
  assert {
    condition = {
      for statement in jsondecode(aws_iam_role_policy.coordinator.policy).Statement : statement.Resource => statement.Action
      } == {
      "arn:aws:s3:::test-blobs-1"                   = ["s3:ListBucket"]
      "arn:aws:s3:::test-blobs-1/aureole/*"         = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]
      "arn:aws:kms:eu-central-1:123456789012:key/1" = ["kms:GenerateDataKey", "kms:Decrypt"]
    }
    error_message = "the role has the rights that the manual names, and cannot delete old versions"
  }
}

run "the_chart_gets_the_bucket_and_the_account_that_has_the_role" {
  assert {
    condition     = yamldecode(output.chart_values).objectStore == { url = "s3://test-blobs-1/aureole", region = "eu-central-1" }
    error_message = "the values name the bucket, the prefix and the region"
  }
  assert {
    condition = (
      yamldecode(output.chart_values).coordinator.serviceAccount
      == { create = true, name = aws_eks_pod_identity_association.coordinator.service_account }
    )
    error_message = "the chart makes the account that has the role"
  }
  assert {
    condition     = aws_eks_pod_identity_association.coordinator.namespace == "proofs"
    error_message = "the account is in the platform's namespace"
  }
}
