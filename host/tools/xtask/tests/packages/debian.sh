#!/bin/sh
# What an administrator does with the package, and finds.
set -eux

export DEBIAN_FRONTEND=noninteractive HOME=/root
key=/var/lib/aureole/admin.key
node() { aureole --key-file "$key" "$@"; }
ready() { curl --silent --fail --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:8080/health/ready > /dev/null; }

# It works at once, as a user of its own, and only that user and root read the key.
dpkg --install aureole.deb
ready
test "$(systemctl show --property User --value aureole)" = aureole
test "$(stat --format '%U %a' "$key")" = 'aureole 600'
node plugin upload merkle.wasm
node prove merkle --input input.json -o proof
aureole verify proof

# An upgrade keeps the configuration, the key and the data, and starts the node again.
sed -i 's/^slots = 0$/slots = 2/' /etc/aureole/node.toml
cp "$key" before.key
first=$(systemctl show --property MainPID --value aureole)
dpkg --install aureole.deb
ready
test "$(systemctl show --property MainPID --value aureole)" != "$first"
cmp "$key" before.key
grep --quiet '^slots = 2$' /etc/aureole/node.toml
node task list | grep --quiet merkle

# As the handbook says, it becomes a member of a cluster, here of one.
aureole cluster init --dir cluster --coordinators 127.0.0.1:7400 --http 127.0.0.1:8080
(cd cluster && sh -eux ../member.sh)
ready
aureole --key-file cluster/admin/admin.key health

# Disabled, it stays so over an upgrade, which draws no key beside the cluster's.
systemctl disable --now aureole
dpkg --install aureole.deb
test "$(systemctl is-active aureole)" = inactive
test "$(systemctl is-enabled aureole)" = disabled
test ! -e "$key"
systemctl enable --now aureole
ready

# Removed, it leaves configuration and data; purged, nothing.
dpkg --remove aureole
test ! -e /usr/bin/aureole
test -z "$(pgrep --uid aureole)"
test -d /var/lib/aureole/raft
test -s /etc/aureole/node.toml
dpkg --purge aureole
test ! -e /var/lib/aureole
test ! -e /etc/aureole
test ! -L /etc/systemd/system/multi-user.target.wants/aureole.service

echo the story is told
