# What the module makes, planned with a mock provider.

mock_provider "aws" {}

variables {
  name = "test"
}

run "nobody_else_reads_it" {
  command = plan

  assert {
    condition = alltrue([
      aws_s3_bucket_public_access_block.this.block_public_acls,
      aws_s3_bucket_public_access_block.this.block_public_policy,
      aws_s3_bucket_public_access_block.this.ignore_public_acls,
      aws_s3_bucket_public_access_block.this.restrict_public_buckets,
    ])
    error_message = "nothing in it can be made public"
  }
}

run "what_was_deleted_can_be_had" {
  command = plan

  assert {
    condition     = aws_s3_bucket_versioning.this.versioning_configuration[0].status == "Enabled"
    error_message = "it keeps versions"
  }
  assert {
    condition     = aws_s3_bucket_lifecycle_configuration.this.rule[0].noncurrent_version_expiration[0].noncurrent_days == 90
    error_message = "for ninety days"
  }
}

run "a_name_that_makes_no_bucket_is_refused" {
  command = plan

  variables {
    name = "Test"
  }

  expect_failures = [var.name]
}

run "versions_of_no_day_are_refused" {
  command = plan

  variables {
    noncurrent_days = 0
  }

  expect_failures = [var.noncurrent_days]
}

run "no_current_object_expires_by_default" {
  command = plan

  assert {
    condition     = length(aws_s3_bucket_lifecycle_configuration.this.rule) == 1
    error_message = "backups stay until an operator deletes them"
  }
}

run "objects_are_encrypted_and_need_tls" {
  assert {
    condition = (
      one(aws_s3_bucket_server_side_encryption_configuration.this.rule).apply_server_side_encryption_by_default[0].kms_master_key_id
      == aws_kms_key.this.arn
    )
    error_message = "the bucket's own key encrypts its objects"
  }
  assert {
    condition = anytrue([
      for statement in jsondecode(aws_s3_bucket_policy.this.policy).Statement :
      statement.Effect == "Deny" && statement.Condition.Bool["aws:SecureTransport"] == "false"
    ])
    error_message = "requests without TLS are denied"
  }
}

run "expiry_of_the_whole_bucket_is_refused" {
  command = plan

  variables {
    expire_days = { "" = 1 }
  }

  expect_failures = [var.expire_days]
}
