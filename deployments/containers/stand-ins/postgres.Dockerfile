# Stands in for the image of PostgreSQL where no registry is reached: Debian's package, the same user, and
# of the image's way to start what deployments/compose uses.
FROM debian:trixie-slim
# hadolint ignore=DL3008
RUN groupadd --gid 999 postgres && useradd --no-log-init --no-create-home --uid 999 --gid 999 postgres \
    && apt-get update && apt-get install --yes --no-install-recommends postgresql-17 \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o postgres -g postgres -m 0700 /var/lib/postgresql \
    && install -d -o postgres -g postgres /var/run/postgresql
COPY postgres.sh /usr/local/bin/docker-entrypoint.sh
ENV PATH=/usr/lib/postgresql/17/bin:$PATH PG_MAJOR=17
USER 999:999
ENTRYPOINT ["docker-entrypoint.sh"]
