#!/usr/bin/env bash
# Gives the containerd of kubernetes.sh an image made of this machine's files, because it reaches no registry.
#
#   image.sh aureole TAG PROGRAM     aureole:TAG, with the user and folders of ../../containers/Dockerfile
#   image.sh pause|postgres|redis    localhost/NAME:trial
set -euo pipefail
umask 022

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root name=localhost/$1:trial path=/usr/local/bin:/usr/bin:/bin
mkdir -p "$root/etc"

# add FILE [PLACE]: copies a program or a library, and the libraries that it needs.
add() {
    local library
    install -D "$1" "$root${2:-$1}"
    for library in $(ldd "$1" 2> /dev/null | grep -o '/[^ ]*'); do
        [ -e "$root$library" ] || install -D "$library" "$root$library"
    done
}

for program in /bin/sh /bin/bash /usr/bin/env /bin/cat /bin/sleep; do add "$program"; done
case $1 in
    pause) user=65535 entrypoint='["sleep", "infinity"]' ;;
    aureole)
        name=docker.io/library/aureole:$2 user=10001 entrypoint='["aureole"]'
        add "$3" /usr/local/bin/aureole
        install -D -m 644 {,"$root"}/etc/ssl/certs/ca-certificates.crt
        install -d -o "$user" -g 0 -m 770 "$root/var/lib/aureole"
        ;;
    postgres)
        version=$(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 -printf '%f\n' | sort -n | tail -n 1)
        user=999 entrypoint='["start"]' path=/usr/lib/postgresql/$version/bin:$path
        for file in bin/{postgres,initdb,pg_ctl,createdb,pg_isready} lib/{plpgsql,dict_snowball}.so; do
            add "/usr/lib/postgresql/$version/$file"
        done
        cp -rL --parents "/usr/share/postgresql/$version" /usr/share/zoneinfo/{UTC,Etc} "$root"
        add "$here/../../containers/stand-ins/postgres.sh" /usr/local/bin/start
        ;;
    redis)
        user=999 entrypoint='["redis-server"]'
        add /usr/bin/redis-server
        ;;
    *) echo "there is no image $1: see the top of $0" >&2; exit 2 ;;
esac
echo "$1:x:$user:$user::/:/bin/sh" > "$root/etc/passwd"

cd "$work"
tar --create --file layer.tar --directory root .
cat > config.json << END
{"architecture": "$(dpkg --print-architecture)", "os": "linux",
 "config": {"User": "$user:$user", "Entrypoint": $entrypoint, "Env": ["PATH=$path"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(openssl dgst -sha256 -r layer.tar | cut -d ' ' -f 1)"]}}
END
echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$name\"], \"Layers\": [\"layer.tar\"]}]" > manifest.json
tar --create manifest.json config.json layer.tar | ctr --namespace k8s.io images import - > /dev/null
