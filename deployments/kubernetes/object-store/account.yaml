# Carries the coordinators' role in the object store. No other pod uses it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aureole-coordinator
  labels: {app.kubernetes.io/name: aureole, app.kubernetes.io/component: coordinator}
automountServiceAccountToken: false
