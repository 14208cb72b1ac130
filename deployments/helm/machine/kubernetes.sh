#!/usr/bin/env bash
# Runs a command beside a real Kubernetes of one node with two cores. Needs Linux and root.
#
#   deployments/helm/machine/kubernetes.sh FOLDER COMMAND...
#
# Everything runs in namespaces of its own, without a route out, and ends with the command, or after 40 minutes.
# FOLDER gets the node's state and, in log/, its logs. The command finds KUBECONFIG set, and reaches pods and
# services by their addresses. Network policies are accepted and not enforced.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
folder=$1
shift

if [ $$ -ne 1 ]; then
    status=0
    timeout --foreground --signal KILL 40m \
        unshare --net --mount --uts --ipc --pid --fork --kill-child --mount-proc "$0" "$folder" "$@" || status=$?
    # The containers' control groups are the only state that outlives the namespaces.
    for container in "$folder"/containerd/io.containerd.grpc.v1.cri/{containers,sandboxes}/*; do
        rmdir /sys/fs/cgroup/{,*/}k8s.io/"${container##*/}" 2> /dev/null || true
    done
    exit "$status"
fi

node=10.77.0.1 services=10.96.0.0/24
export KUBECONFIG=$folder/kubeconfig KUBECACHEDIR=$folder/cache
export HELM_CACHE_HOME=$folder/helm HELM_CONFIG_HOME=$folder/helm HELM_DATA_HOME=$folder/helm
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY

# start PROGRAM ARGUMENT...
start() { "$@" > "log/$1" 2>&1 & }

# await WHAT COMMAND...: repeats the command until it passes.
await() {
    local end=$((SECONDS + 300))
    until "${@:2}" > /dev/null 2>&1; do
        [ "$SECONDS" -lt "$end" ] || { echo "FAIL $1 did not start within 300 s: see $folder/log"; exit 1; }
        sleep 2
    done
}

isolate() {
    local path setting
    hostname node
    ip link set lo up
    ip link add cni0 type bridge
    ip address add "$node/24" dev cni0
    ip link set cni0 up
    ip route add "$services" dev cni0
    echo 1 > /proc/sys/net/ipv4/ip_forward
    mount --make-rshared /
    for path in /run /var/log /var/lib/cni /var/lib/kubelet; do
        mkdir -p "$path"
        mount -t tmpfs tmpfs "$path"
    done
    # The kubelet would set these for the whole machine. It finds private files with its values instead.
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        path=${setting%=*}
        echo "${setting#*=}" > "sysctl/${path##*/}"
        mount --bind "sysctl/${path##*/}" "/proc/sys/$path"
    done
}

control_plane() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" > pki/tokens.csv
    openssl genrsa -out pki/accounts.key 2048 2> /dev/null
    (umask 077 && cat > kubeconfig) << END
apiVersion: v1
kind: Config
current-context: trial
clusters: [{name: trial, cluster: {server: "https://127.0.0.1:6443", certificate-authority: $folder/pki/apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: trial, context: {cluster: trial, user: admin}}]
END
    start etcd --data-dir etcd --unsafe-no-fsync
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir pki --bind-address 127.0.0.1 \
        --advertise-address "$node" --token-auth-file pki/tokens.csv --authorization-mode RBAC \
        --service-account-key-file pki/accounts.key --service-account-signing-key-file pki/accounts.key \
        --service-account-issuer https://kubernetes.default.svc --service-cluster-ip-range "$services" \
        --kubelet-preferred-address-types InternalIP
    await "the API server" kubectl get --raw /readyz
    start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
        --service-account-private-key-file pki/accounts.key --root-ca-file pki/apiserver.crt
    start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
}

runtime() {
    cat > cni/pods.conflist << END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "ipam": {
    "type": "host-local", "routes": [{"dst": "$services"}],
    "ranges": [[{"subnet": "10.77.0.0/24", "rangeStart": "10.77.0.10", "gateway": "$node"}]]}}]}
END
    cat > containerd.toml << END
version = 2
root = "$folder/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:trial"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$folder/cni"}
[plugins."io.containerd.internal.v1.opt"]
path = "$folder/opt"
END
    start containerd --config containerd.toml
    await containerd ctr version
    "$here/image.sh" pause
}

worker_node() {
    local cores
    cores=$(getconf _NPROCESSORS_ONLN)
    cat > kubelet.yaml << END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $node
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupsPerQOS: false
enforceNodeAllocatable: []
systemReserved: {cpu: "$((cores > 2 ? cores - 2 : 0))"}
failSwapOn: false
oomScoreAdj: 0
makeIPTablesUtilChains: false
resolvConf: ""
clusterDNS: [$node]
clusterDomain: cluster.local
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
maxOpenFiles: $(ulimit -H -n)
END
    start kubelet --config kubelet.yaml --kubeconfig kubeconfig --root-dir "$folder/kubelet" --cert-dir pki/kubelet \
        --node-ip "$node" --housekeeping-interval 60s
    start kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --masquerade-all --oom-score-adj 0 \
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
    # As in most clusters, DNS gives a pod's old address for up to 30 s.
    cat > Corefile << END
.:53 {
    bind $node
    kubernetes cluster.local {
        kubeconfig $KUBECONFIG trial
        ttl 30
    }
    cache 30
}
END
    start coredns -conf Corefile
    await "the kubelet" kubectl wait --for condition=Ready node/node
}

volumes() {
    local number
    cat << END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
    for number in {1..8}; do
        mkdir -p "volumes/$number"
        cat << END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: local-$number}
spec:
  capacity: {storage: 5Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: $folder/volumes/$number}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]}]}
END
    done
}

cd "$folder"
mkdir -p pki cni sysctl log
isolate
control_plane
runtime
worker_node
volumes | kubectl apply --filename - > /dev/null
"$@"
