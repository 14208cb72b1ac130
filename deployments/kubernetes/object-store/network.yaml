# Coordinators reach port 443 of the public internet, where S3 is. With `direct = true`, add worker to the values.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-store
  labels: {app.kubernetes.io/name: aureole}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: aureole}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [coordinator]}
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [0.0.0.0/8, 10.0.0.0/8, 100.64.0.0/10, 127.0.0.0/8, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16, 224.0.0.0/3]
        - ipBlock: {cidr: "2000::/3"}
      ports:
        - {protocol: TCP, port: 443}
---
# Coordinators get their role's credentials from the agent of EKS Pod Identity.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aureole-to-credentials
  labels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}}
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock: {cidr: 169.254.170.23/32}
        - ipBlock: {cidr: "fd00:ec2::23/128"}
      ports:
        - {protocol: TCP, port: 80}
