# The lines that docker keeps of this cluster's containers, to Loki. A line of a process of the platform is
# one flat JSON object, whose fields become those of the record.
receivers:
  file_log:
    include: ["/var/lib/docker/containers/*/*-json.log"]
    start_at: beginning
    operators:
      - type: json_parser
        timestamp: {parse_from: attributes.time, layout_type: gotime, layout: "2006-01-02T15:04:05.999999999Z07:00"}
      # The tag is the container's name: ignore the containers of other projects.
      - type: filter
        expr: 'attributes.attrs == nil or not (attributes.attrs.tag startsWith "aureole-")'
      - {type: move, from: attributes.log, to: body}
      - {type: move, from: attributes.attrs.tag, to: 'resource["service.name"]'}
      - {type: json_parser, if: 'body startsWith "{"'}
processors:
  memory_limiter: {check_interval: 1s, limit_mib: 256}
  batch: {}
exporters:
  otlp_http:
    endpoint: http://loki:3100/otlp
service:
  telemetry: {metrics: {level: none}}
  pipelines:
    logs: {receivers: [file_log], processors: [memory_limiter, batch], exporters: [otlp_http]}
