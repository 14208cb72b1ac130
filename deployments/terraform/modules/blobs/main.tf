# The object store of one cluster: a bucket for its blobs, and the role of the coordinators' pods.

locals {
  prefix = "aureole"
  # The chart's name for the coordinators' own account.
  account = "aureole-coordinator"
}

module "bucket" {
  source          = "../bucket"
  name            = "${var.cluster}-blobs"
  noncurrent_days = var.noncurrent_days
  upload_days     = 1
  # Workers make proving keys again. Blobs must never expire.
  expire_days = { "${local.prefix}/keys/" = 30 }
}

resource "aws_iam_role" "coordinator" {
  name = "${var.cluster}-coordinator"
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = ["sts:AssumeRole", "sts:TagSession"]
      Principal = { Service = "pods.eks.amazonaws.com" }
      Condition = {
        StringEquals = {
          "aws:RequestTag/eks-cluster-name"           = var.cluster
          "aws:RequestTag/kubernetes-namespace"       = var.namespace
          "aws:RequestTag/kubernetes-service-account" = local.account
        }
      }
    }]
  })
}

resource "aws_iam_role_policy" "coordinator" {
  name = "blobs"
  role = aws_iam_role.coordinator.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        # No condition on the prefix: S3 would then answer 403 instead of 404 for a missing object.
        Effect   = "Allow"
        Action   = ["s3:ListBucket"]
        Resource = module.bucket.arn
      },
      {
        Effect   = "Allow"
        Action   = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]
        Resource = "${module.bucket.arn}/${local.prefix}/*"
      },
      {
        Effect    = "Allow"
        Action    = ["kms:GenerateDataKey", "kms:Decrypt"]
        Resource  = module.bucket.key_arn
        Condition = { StringEquals = { "kms:ViaService" = "s3.${var.region}.amazonaws.com" } }
      },
    ]
  })
}

resource "aws_eks_pod_identity_association" "coordinator" {
  cluster_name    = var.cluster
  namespace       = var.namespace
  service_account = local.account
  role_arn        = aws_iam_role.coordinator.arn
}
