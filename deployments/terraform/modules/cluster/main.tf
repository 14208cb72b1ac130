# Kubernetes for one cluster of the platform: machines for coordinators and gateways that stay, machines
# for workers that come and go, and disks for the coordinators.

data "aws_partition" "current" {}

locals {
  # The day on which AWS ends its standard support of a version, by its release calendar. After it a cluster costs
  # several times as much, and a year later AWS upgrades it by itself.
  support_ends = jsondecode(file("${path.module}/support.json"))

  policy = "arn:${data.aws_partition.current.partition}:iam::aws:policy"
  groups = {
    # Coordinators and gateways.
    steady = { types = var.steady_types, min = var.steady_count, max = var.steady_count + 1, capacity = "ON_DEMAND" }
    # Workers: losing one costs a proof's time.
    workers = { types = var.worker_types, min = var.workers_min, max = var.workers_max, capacity = var.worker_capacity }
  }
}

check "support" {
  assert {
    condition = timecmp(plantimestamp(), "${lookup(local.support_ends, var.kubernetes_version, "9999-12-31")}T00:00:00Z") < 0
    error_message = join("", [
      "AWS ended its standard support of Kubernetes ${var.kubernetes_version} on ",
      "${lookup(local.support_ends, var.kubernetes_version, "")}: set kubernetes_version to the next minor version.",
    ])
  }
}

resource "aws_kms_key" "secrets" {
  description         = "Secrets of ${var.name}: the certificates' keys"
  enable_key_rotation = true
}

resource "aws_iam_role" "cluster" {
  name = "${var.name}-cluster"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "eks.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy_attachment" "cluster" {
  role       = aws_iam_role.cluster.name
  policy_arn = "${local.policy}/AmazonEKSClusterPolicy"
}

resource "aws_eks_cluster" "this" {
  name                      = var.name
  version                   = var.kubernetes_version
  role_arn                  = aws_iam_role.cluster.arn
  enabled_cluster_log_types = ["api", "audit", "authenticator", "controllerManager", "scheduler"]

  access_config {
    authentication_mode                         = "API"
    bootstrap_cluster_creator_admin_permissions = true
  }

  encryption_config {
    resources = ["secrets"]
    provider {
      key_arn = aws_kms_key.secrets.arn
    }
  }

  vpc_config {
    subnet_ids              = var.subnet_ids
    endpoint_private_access = true
    endpoint_public_access  = length(var.admin_cidrs) > 0
    public_access_cidrs     = length(var.admin_cidrs) > 0 ? var.admin_cidrs : null
  }

  depends_on = [aws_iam_role_policy_attachment.cluster]
}

resource "aws_iam_role" "machine" {
  name = "${var.name}-machine"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy_attachment" "machine" {
  for_each   = toset(["AmazonEKSWorkerNodePolicy", "AmazonEKS_CNI_Policy", "AmazonEC2ContainerRegistryReadOnly"])
  role       = aws_iam_role.machine.name
  policy_arn = "${local.policy}/${each.key}"
}

resource "aws_launch_template" "machine" {
  name_prefix = "${var.name}-"

  # A pod cannot ask the machine for the machine's credentials.
  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  block_device_mappings {
    device_name = "/dev/xvda"
    ebs {
      volume_type = "gp3"
      volume_size = 50
      encrypted   = true
    }
  }
}

resource "aws_eks_node_group" "this" {
  for_each        = local.groups
  cluster_name    = aws_eks_cluster.this.name
  node_group_name = each.key
  node_role_arn   = aws_iam_role.machine.arn
  subnet_ids      = var.subnet_ids
  instance_types  = each.value.types
  capacity_type   = each.value.capacity
  # With the cluster, and after it.
  version = aws_eks_cluster.this.version
  labels  = { "aureole-machines" = each.key }

  launch_template {
    id      = aws_launch_template.machine.id
    version = aws_launch_template.machine.latest_version
  }

  scaling_config {
    min_size     = each.value.min
    max_size     = each.value.max
    desired_size = each.value.min
  }

  # One after the other: two coordinators must not move at once.
  update_config {
    max_unavailable = 1
  }

  lifecycle {
    # The autoscaler's to decide, which is installed by hand: docs/operating/aws.md.
    ignore_changes = [scaling_config[0].desired_size]
  }

  depends_on = [aws_iam_role_policy_attachment.machine]
}

# AWS upgrades no add-on with the cluster: each has the version that belongs to the cluster's.
data "aws_eks_addon_version" "this" {
  for_each = toset([
    "aws-ebs-csi-driver", "coredns", "eks-pod-identity-agent", "kube-proxy", "metrics-server", "vpc-cni",
  ])
  addon_name         = each.key
  kubernetes_version = var.kubernetes_version
}

# What a new cluster comes with, and would else keep at its first version.
resource "aws_eks_addon" "own" {
  for_each                    = toset(["coredns", "kube-proxy"])
  cluster_name                = aws_eks_cluster.this.name
  addon_name                  = each.key
  addon_version               = data.aws_eks_addon_version.this[each.key].version
  resolve_conflicts_on_create = "OVERWRITE"
  depends_on                  = [aws_eks_node_group.this]
}

# The network plugin, which enforces the network policies.
resource "aws_eks_addon" "network" {
  cluster_name         = aws_eks_cluster.this.name
  addon_name           = "vpc-cni"
  addon_version        = data.aws_eks_addon_version.this["vpc-cni"].version
  configuration_values = jsonencode({ enableNetworkPolicy = "true" })
  # A new cluster comes with one that enforces nothing.
  resolve_conflicts_on_create = "OVERWRITE"
}

# What the autoscalers read.
resource "aws_eks_addon" "metrics" {
  cluster_name  = aws_eks_cluster.this.name
  addon_name    = "metrics-server"
  addon_version = data.aws_eks_addon_version.this["metrics-server"].version
  depends_on    = [aws_eks_node_group.this]
}

resource "aws_eks_addon" "identity" {
  cluster_name  = aws_eks_cluster.this.name
  addon_name    = "eks-pod-identity-agent"
  addon_version = data.aws_eks_addon_version.this["eks-pod-identity-agent"].version
}

# What the autoscaler of machines may do: look at all groups, and change the size of this cluster's.
resource "aws_iam_role" "autoscaler" {
  name = "${var.name}-autoscaler"
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = ["sts:AssumeRole", "sts:TagSession"]
      Principal = { Service = "pods.eks.amazonaws.com" }
    }]
  })
}

resource "aws_iam_role_policy" "autoscaler" {
  name = "machines"
  role = aws_iam_role.autoscaler.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Effect = "Allow"
        Action = [
          "autoscaling:DescribeAutoScalingGroups",
          "autoscaling:DescribeAutoScalingInstances",
          "autoscaling:DescribeLaunchConfigurations",
          "autoscaling:DescribeScalingActivities",
          "ec2:DescribeImages",
          "ec2:DescribeInstanceTypes",
          "ec2:DescribeLaunchTemplateVersions",
          "ec2:GetInstanceTypesFromInstanceRequirements",
        ]
        Resource = "*"
      },
      {
        Effect   = "Allow"
        Action   = ["eks:DescribeNodegroup"]
        Resource = "arn:${data.aws_partition.current.partition}:eks:*:*:nodegroup/${var.name}/*"
      },
      {
        Effect   = "Allow"
        Action   = ["autoscaling:SetDesiredCapacity", "autoscaling:TerminateInstanceInAutoScalingGroup"]
        Resource = "arn:${data.aws_partition.current.partition}:autoscaling:*:*:autoScalingGroup:*:autoScalingGroupName/*"
        # EKS tags the groups that it makes so.
        Condition = { StringEquals = { "aws:ResourceTag/k8s.io/cluster-autoscaler/${var.name}" = "owned" } }
      },
    ]
  })
}

resource "aws_eks_pod_identity_association" "autoscaler" {
  cluster_name    = aws_eks_cluster.this.name
  namespace       = "kube-system"
  service_account = "cluster-autoscaler"
  role_arn        = aws_iam_role.autoscaler.arn
}

# The coordinators' disks.
resource "aws_iam_role" "disks" {
  name = "${var.name}-disks"
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = ["sts:AssumeRole", "sts:TagSession"]
      Principal = { Service = "pods.eks.amazonaws.com" }
    }]
  })
}

resource "aws_iam_role_policy_attachment" "disks" {
  role       = aws_iam_role.disks.name
  policy_arn = "${local.policy}/service-role/AmazonEBSCSIDriverPolicy"
}

resource "aws_eks_addon" "disks" {
  cluster_name         = aws_eks_cluster.this.name
  addon_name           = "aws-ebs-csi-driver"
  addon_version        = data.aws_eks_addon_version.this["aws-ebs-csi-driver"].version
  configuration_values = jsonencode({ defaultStorageClass = { enabled = true } })

  pod_identity_association {
    role_arn        = aws_iam_role.disks.arn
    service_account = "ebs-csi-controller-sa"
  }

  depends_on = [aws_eks_node_group.this, aws_eks_addon.identity]
}
