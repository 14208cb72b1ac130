# The image of a process of the platform; roles and the rest come from its configuration.
#
#   docker build -f deployments/containers/Dockerfile -t aureole .
#
# builds the binary in the image's first stage. With `--build-arg BINARY=prebuilt` it takes one that
# stands at target/release/aureole instead, which must fit the base's C library (Debian 12).
# With `--target midnight` the image starts a proof server for Midnight; see docs/midnight.md.

ARG BINARY=build

FROM rust:1.95-slim-bookworm AS build
WORKDIR /src
COPY . .
RUN cargo build --locked --release --package aureole-cli \
    && strip --strip-debug -o /aureole target/release/aureole

FROM debian:bookworm-slim AS prebuilt
COPY target/release/aureole /aureole

# hadolint ignore=DL3006
FROM ${BINARY} AS binary

FROM debian:bookworm-slim AS platform
# Public CA certificates, to verify PostgreSQL, Redis and webhook receivers.
# hadolint ignore=DL3008
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/*
# The only folder it writes to; a volume mounted here takes over its owner.
RUN useradd --no-log-init --no-create-home --uid 10001 --home-dir /var/lib/aureole --shell /usr/sbin/nologin aureole \
    && install -d -o aureole -g aureole -m 0750 /var/lib/aureole
COPY --from=binary /aureole /usr/local/bin/aureole
COPY deployments/containers/LICENSES /usr/share/doc/aureole/LICENSES
USER 10001:10001
WORKDIR /var/lib/aureole
ENV AUREOLE_DATA_DIR=/var/lib/aureole
# REST, where the process has the gateway role; and what the processes say to each other.
EXPOSE 8080 7400
# SIGTERM drains: running proofs are finished or handed back within worker.drain_ms.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/aureole"]
CMD ["serve", "--config", "/var/lib/aureole/node.toml"]

FROM platform AS midnight
EXPOSE 6300
CMD ["dev", "--no-plugins", "--midnight", "0.0.0.0:6300"]

# The last stage is the default.
FROM platform
