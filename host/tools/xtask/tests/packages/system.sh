#!/bin/sh
# system.sh FOLDER CHECKOUT: starts a copy of this machine's system, in memory and without a network, in which
# systemd runs FOLDER/story.sh and nothing else that the machine has enabled. CHECKOUT cannot be read in it.
# Called in a mount namespace of its own, with which all of it goes.
set -eu

folder=$1 checkout=$2
place=/mnt
mount -t tmpfs tmpfs "$place"
mkdir "$place/upper" "$place/work" "$place/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$place/upper,workdir=$place/work" "$place/root"
[ ! -d "$place/root$checkout" ] || mount -t tmpfs tmpfs "$place/root$checkout"
cp -r "$folder" "$place/root/story"
# It would keep services from starting.
rm -f "$place/root/usr/sbin/policy-rc.d"
cat > "$place/root/etc/systemd/system/story.service" << 'UNIT'
[Unit]
SuccessAction=exit
FailureAction=exit

[Service]
Type=oneshot
ExecStart=sh /story/story.sh
WorkingDirectory=/story
StandardOutput=file:/story/said
StandardError=inherit
TimeoutStartSec=300
UNIT

# A machine without systemd has none to ask for a scope.
scope=--keep-unit
[ ! -d /run/systemd/system ] || scope=
status=0
systemd-nspawn --quiet --register=no ${scope:+"$scope"} --private-network --directory="$place/root" --console=pipe \
    --boot systemd.unit=story.service systemd.show_status=no || status=$?
cat "$place/root/story/said"
exit "$status"
