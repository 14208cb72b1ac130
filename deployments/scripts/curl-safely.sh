# shellcheck shell=bash
# For scripts that send an API key with curl: `. curl-safely.sh URL` gives curl the rules of the `aureole` command.
# It exits with 2 if the key would cross a network without TLS, unless AUREOLE_PLAIN_HTTP lists the URL's HOST[:PORT].

host=${1#*://}
host=${host%%/*}
listed=,${AUREOLE_PLAIN_HTTP:-},
listed=${listed// /}
if [[ $1 != https://* && ${listed//:80,/,} != *",${host%:80},"* ]] \
    && ! [[ $host =~ ^(localhost|127\.[0-9]+\.[0-9]+\.[0-9]+|\[::1\])(:[0-9]+)?$ ]]; then
    echo "$1 has no TLS, so others could read the key: use https://, or set AUREOLE_PLAIN_HTTP=$host" >&2
    exit 2
fi
[ -z "${AUREOLE_CA_FILE:-}" ] || export CURL_CA_BUNDLE=$AUREOLE_CA_FILE
# Bypass any HTTP proxy for loopback addresses: the proxy could not reach them, and it would see the key.
others=${no_proxy:-${NO_PROXY:-}}
[ "$others" = '*' ] || export no_proxy="$others,localhost,127.0.0.1,::1"
