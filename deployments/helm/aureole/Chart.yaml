apiVersion: v2
name: aureole
description: A self-hosted proving platform for halo2; coordinators, gateways, workers.
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.27.0-0"
