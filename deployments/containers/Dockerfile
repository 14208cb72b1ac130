# The image of a process of the platform; roles and the rest come from its configuration.
#
#   docker build -f deployments/containers/Dockerfile -t aureole .
#
# builds the binary in the image's first stage. With `--build-arg BINARY=prebuilt` it takes one that
# stands at target/release/aureole instead, which must fit the base's C library (Debian 13).
# With `--target midnight` the image starts a proof server for Midnight; see docs/midnight.md.

ARG BINARY=build

# The release's packages take this binary too, so it is built on Debian 12, for an older C library.
FROM rust:1.100-slim-bookworm AS build
WORKDIR /src
COPY . .
RUN cargo build --locked --release --package aureole-cli \
    && strip --strip-debug -o /aureole target/release/aureole

FROM debian:trixie-slim AS prebuilt
COPY target/release/aureole /aureole

# hadolint ignore=DL3006
FROM ${BINARY} AS binary

FROM debian:trixie-slim AS platform
# Public CA certificates, to verify PostgreSQL, Redis and webhook receivers. And tini, for the entry point.
# hadolint ignore=DL3008
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates tini && rm -rf /var/lib/apt/lists/*
# The only folder it writes to; a volume mounted here takes over its owner. OpenShift and `docker run --user`
# start the image as any user in group 0.
RUN useradd --no-log-init --no-create-home --uid 10001 --home-dir /var/lib/aureole --shell /usr/sbin/nologin aureole \
    && install -d -o aureole -g root -m 0770 /var/lib/aureole
COPY --from=binary /aureole /usr/local/bin/aureole
COPY deployments/containers/LICENSES /usr/share/doc/aureole/LICENSES
USER 10001:10001
WORKDIR /var/lib/aureole
# A user that /etc/passwd lacks would get `/` as its home, where commands cannot keep their cache.
ENV AUREOLE_DATA_DIR=/var/lib/aureole HOME=/var/lib/aureole
# With this, NVIDIA's runtime adds the driver's library to a container that has a GPU.
ENV NVIDIA_DRIVER_CAPABILITIES=compute,utility
# REST, where the process has the gateway role; and what the processes say to each other.
EXPOSE 8080 7400
# SIGTERM drains: running proofs are finished or handed back within worker.drain_ms.
STOPSIGNAL SIGTERM
# tini reaps the orphans of probes and `exec`, and passes signals on. With -s it need not be process 1.
ENTRYPOINT ["/usr/bin/tini", "-s", "--", "/usr/local/bin/aureole"]
CMD ["serve", "--config", "/var/lib/aureole/node.toml"]

FROM platform AS midnight
EXPOSE 6300
CMD ["dev", "--no-plugins", "--midnight", "0.0.0.0:6300"]

# The last stage is the default.
FROM platform
