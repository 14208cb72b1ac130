# Makes the gateways serve plain HTTP at port 80, where a service mesh encrypts the traffic: name it in an overlay's
# `components`. The index counts the lines before `tls = true` in ../base/config/gateway.toml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - setting.yaml
replacements:
  - source: {kind: ConfigMap, name: aureole-plain-http, fieldPath: data.line}
    targets:
      - select: {kind: ConfigMap, name: aureole}
        fieldPaths: ["data.[gateway.toml]"]
        options: {delimiter: "\n", index: 20}
patches:
  - target: {kind: Service, name: aureole-gateway}
    patch: |-
      - {op: replace, path: /spec/ports/0, value: {name: http, port: 80, targetPort: http}}
  - target: {kind: Deployment, name: aureole-gateway}
    patch: |-
      - {op: remove, path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme}
