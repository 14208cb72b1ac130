#!/bin/sh
# Starts PostgreSQL, unless another major version wrote its volume. The server cannot read such files, and must not
# begin an empty history beside them.
set -eu

if [ -s "$PGDATA/PG_VERSION" ] && [ "$(cat "$PGDATA/PG_VERSION")" != "$PG_MAJOR" ]; then
    stored=$(cat "$PGDATA/PG_VERSION")
    echo "The volume has the files of PostgreSQL $stored, and this image is PostgreSQL $PG_MAJOR. Nothing was changed." >&2
    echo "To go on as before, put AUREOLE_POSTGRES_IMAGE=postgres:$stored-bookworm into .env." >&2
    echo "To move the history, follow \"A newer PostgreSQL\" in docs/upgrading.md." >&2
    exit 1
fi
exec docker-entrypoint.sh postgres
