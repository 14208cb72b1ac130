#!/usr/bin/env python3
"""Checks that rendered objects are consistent with each other, which no schema does.

    deployments/kubernetes/references.py RENDERED.yaml [BUILT-IN.yaml]

- Selectors of services, budgets, policies and monitors find pods, and the ports that they name exist.
- Every pod can resolve names, also by an address that is no pod's, and reaches the ports of PostgreSQL and Redis
  that its configuration names.
- Only coordinators have credentials of the object store. They reach its port, and workers do only with `direct`.
- A pod mounts no coordinator's key but its own.
- Every pod is confined, has probes, keeps off machines that are meant for others, and is made anew when its
  configuration changes.
- Coordinators on machines of their own must also stand in zones of their own.
- The workers' autoscaler can tell a busy worker from an idle one.
- Budgets let go of pods that are not ready, except coordinators; gateways go on for a moment when they stop.
- What Kubernetes refuses to change in a stateful set is as it was released, so that every upgrade applies.

Writes the objects of Kubernetes' own kinds to the second file, for a validator that knows no others, and refuses
other kinds, except those that it knows. Exits with 1 if a check fails. Needs PyYAML.
"""

import re
import sys
import tomllib
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

import yaml

# An object of Kubernetes, or a part of one.
Item = dict[str, Any]

# Kinds that are not Kubernetes' own.
CUSTOM = {("monitoring.coreos.com/v1", "PodMonitor"), ("monitoring.coreos.com/v1", "PrometheusRule"),
          ("keda.sh/v1alpha1", "ScaledObject")}
# The machines that a set's pods must keep off, by the labels of ../terraform/modules/cluster.
OTHERS_MACHINES = {"aureole-coordinator": "workers", "aureole-gateway": "workers", "aureole-postgres": "workers",
                   "aureole-redis": "workers", "aureole-worker": "steady"}
# Sets with pods that are needed even when they are not ready: their disks are part of a majority.
KEPT_UNREADY = {"aureole-coordinator"}
# Sets that clients call through a service: a refused connection is an error that they see.
SERVES_STRANGERS = {"aureole-gateway"}
# The tables of a configuration that name a server, and the port where no address names one.
SERVERS = {"archive": 5432, "cache": 6379}
ENDPOINT = {"port", "path", "interval", "scrapeTimeout"}
# What no upgrade can change in the coordinators' stateful set: Kubernetes refuses it.
FIXED = {
    "serviceName": "aureole-coordinator",
    "podManagementPolicy": "Parallel",
    "selector": {"matchLabels": {"app.kubernetes.io/name": "aureole", "app.kubernetes.io/component": "coordinator"}},
}


def selects(selector: Item, labels: dict[str, str]) -> bool:
    """Whether a label selector takes these labels."""
    if any(labels.get(key) != value for key, value in selector.get("matchLabels", {}).items()):
        return False
    for rule in selector.get("matchExpressions", []):
        if rule["operator"] != "In":
            raise ValueError(f"an operator that is not known here: {rule['operator']}")
        if labels.get(rule["key"]) not in rule["values"]:
            return False
    return True


def ports_of(pod: Item) -> Iterator[str | int]:
    """Names and numbers of a pod's ports."""
    for container in pod["spec"]["containers"]:
        for port in container.get("ports", []):
            yield port["name"]
            yield port["containerPort"]


def unconfined(name: str, pod: Item) -> Iterator[str]:
    """Yields what a pod's containers may that they should not."""
    spec = pod["spec"]
    context = spec.get("securityContext", {})
    if not context.get("runAsNonRoot") or context.get("seccompProfile", {}).get("type") != "RuntimeDefault":
        yield f"{name}: runs as root, or without seccomp"
    if spec.get("automountServiceAccountToken") is not False:
        yield f"{name}: has a token of the Kubernetes API"
    for container in spec["containers"]:
        own = container.get("securityContext", {})
        confined = (
            own.get("allowPrivilegeEscalation") is False
            and own.get("readOnlyRootFilesystem") is True
            and own.get("capabilities") == {"drop": ["ALL"]}
        )
        if not confined or "memory" not in container.get("resources", {}).get("limits", {}):
            yield f"{name}: container {container['name']} is not confined"


def others_keys(name: str, pod: Item) -> Iterator[str]:
    """Yields the mounts through which a pod can read the key of a coordinator that it does not run."""
    spec = pod["spec"]
    shared = {volume["name"] for volume in spec["volumes"]
              if volume.get("secret", {}).get("secretName") == "aureole-coordinator"}
    for container in spec["containers"] + spec.get("initContainers", []):
        for mount in container.get("volumeMounts", []):
            if mount["name"] in shared and not mount.get("subPathExpr", "").startswith("$(POD_NAME)/"):
                yield f"{name}: {mount['mountPath']} shows the keys of other coordinators"


def unwatched(name: str, pod: Item) -> Iterator[str]:
    """Yields the containers of a pod of which Kubernetes cannot know whether they live and are ready."""
    known = set(ports_of(pod))
    for container in pod["spec"]["containers"]:
        for kind in ("livenessProbe", "readinessProbe"):
            probe = container.get(kind)
            if not probe:
                yield f"{name}: container {container['name']} has no {kind}"
            elif "httpGet" in probe and probe["httpGet"]["port"] not in known:
                yield f"{name}: the {kind} uses the port {probe['httpGet']['port']}, which does not exist"
        for kind in ("startupProbe", "livenessProbe"):
            if container.get(kind, {}).get("httpGet", {}).get("port") == "http":
                yield f"{name}: the {kind} uses the API port: if clients hold every connection, the pod is killed"


def cut_off(objects: list[Item]) -> Iterator[str]:
    """Yields the servers that a configuration names and no policy lets out to."""
    rules = [rule for item in objects if item["kind"] == "NetworkPolicy" for rule in item["spec"].get("egress", [])]
    open_ports = {port["port"] for rule in rules for port in rule.get("ports", [])}
    for item in objects:
        if item["kind"] != "ConfigMap":
            continue
        for name, text in item["data"].items():
            config = tomllib.loads(text)
            for table, usual in SERVERS.items():
                url = config.get(table, {}).get("url")
                if url and (urlsplit(url).port or usual) not in open_ports:
                    yield f"{name}: no network policy allows egress to the port of {table}.url"


def wrong_store_access(objects: list[Item], pods: dict[str, Item]) -> Iterator[str]:
    """Yields the pods that have too little or too much access to the object store."""
    configs = [tomllib.loads(text) for item in objects if item["kind"] == "ConfigMap" for text in item["data"].values()]
    store = next((config["depot"]["s3"] for config in configs if "s3" in config.get("depot", {})), None)
    if not store:
        return
    endpoint = urlsplit(store.get("endpoint", "https://"))
    port = endpoint.port or {"http": 80, "https": 443}[endpoint.scheme]
    policies = [item["spec"] for item in objects if item["metadata"]["name"] == "aureole-to-store"]
    accounts = [pod["spec"].get("serviceAccountName") for pod in pods.values()]
    role = pods["StatefulSet/aureole-coordinator"]["spec"].get("serviceAccountName")
    for name, pod in pods.items():
        labels = pod["metadata"]["labels"]
        component = labels["app.kubernetes.io/component"]
        needs = component == "coordinator" or (component == "worker" and store.get("direct", False))
        reaches = any(selects(policy["podSelector"], labels) and {"protocol": "TCP", "port": port} in rule["ports"]
                      for policy in policies for rule in policy["egress"])
        if reaches != needs:
            yield f"{name}: aureole-to-store must {'allow' if needs else 'not allow'} it egress to port {port}"
        has_key = any("envFrom" in container
                      or any(variable["name"] == "AWS_SECRET_ACCESS_KEY" for variable in container.get("env", []))
                      for container in pod["spec"]["containers"])
        if component != "coordinator" and has_key:
            yield f"{name}: may have the key of the object store, which only coordinators need"
        if component == "coordinator" and not has_key and (not role or accounts.count(role) > 1):
            yield f"{name}: has neither a key of the object store nor a service account of its own"


def unresolved(name: str, pod: Item, objects: list[Item]) -> Iterator[str]:
    """Yields where a pod may not ask for names: pods that resolve them, and the cache on each machine."""
    ways: dict[str, set[str]] = {"pods": set(), "addresses": set()}
    for policy in objects:
        if policy["kind"] != "NetworkPolicy" or not selects(policy["spec"]["podSelector"], pod["metadata"]["labels"]):
            continue
        for rule in policy["spec"].get("egress", []):
            if not {port["port"] for port in rule["ports"]} <= {53, 5353}:
                continue
            protocols = {port["protocol"] for port in rule["ports"]}
            for peer in rule["to"]:
                ways["addresses" if "ipBlock" in peer else "pods"] |= protocols
    for way, protocols in ways.items():
        if protocols != {"TCP", "UDP"}:
            yield f"{name}: no network policy allows DNS to {way} over TCP and UDP"


def stale(name: str, pod: Item) -> Iterator[str]:
    """Yields a pod that keeps running with the old configuration after a change of it."""
    maps = [volume["configMap"]["name"] for volume in pod["spec"]["volumes"] if "configMap" in volume]
    hashed = all(re.fullmatch(r"aureole-[a-z0-9]{10}", each) for each in maps)
    if maps and not hashed and "checksum/config" not in pod["metadata"].get("annotations", {}):
        yield f"{name}: a change of its configuration does not restart its pods"


def gathered(name: str, pod: Item) -> Iterator[str]:
    """Yields coordinators that keep off each other's machines, and may all stand in one zone."""
    if "podAntiAffinity" not in pod["spec"]["affinity"]:
        return
    rules = [(rule["topologyKey"], rule["maxSkew"], rule["whenUnsatisfiable"])
             for rule in pod["spec"].get("topologySpreadConstraints", [])]
    if ("topology.kubernetes.io/zone", 1, "DoNotSchedule") not in rules:
        yield f"{name}: all pods may run in one zone and fail with it"


def cores(quantity: str | float) -> float:
    """A quantity of processors as a number."""
    text = str(quantity)
    return float(text[:-1]) / 1000 if text.endswith("m") else float(text)


def misjudged(scaler: Item, pod: Item) -> Iterator[str]:
    """Yields why an autoscaler by processor time cannot tell how busy workers are."""
    [container] = pod["spec"]["containers"]
    limit = container["resources"]["limits"].get("cpu")
    if not limit:
        yield "HorizontalPodAutoscaler/aureole-worker: one busy worker counts as several: it has no CPU limit"
        return
    busy = 100 * cores(limit) / cores(container["resources"]["requests"]["cpu"])
    for metric in scaler["spec"]["metrics"]:
        if metric["type"] == "Resource":
            target = metric["resource"]["target"]["averageUtilization"]
            if not 0.5 * busy < target < 0.9 * busy:
                yield f"HorizontalPodAutoscaler/aureole-worker: aims at {target}%, and a busy worker uses {busy:.0f}%"


def strays(pod: Item, group: str) -> bool:
    """Whether a pod may stand on machines that Terraform made for others."""
    affinity = pod["spec"].get("affinity", {}).get("nodeAffinity", {})
    required = affinity.get("requiredDuringSchedulingIgnoredDuringExecution", {})
    rule = {"key": "aureole-machines", "operator": "NotIn", "values": [group]}
    terms = required.get("nodeSelectorTerms", [])
    return not terms or any(rule not in term.get("matchExpressions", []) for term in terms)


def wrong_pod(name: str, pod: Item, objects: list[Item]) -> Iterator[str]:
    """Yields what is wrong with the pods of a set, such as `Deployment/aureole-worker`."""
    labels, of = pod["metadata"]["labels"], name.split("/")[1]
    yield from unconfined(name, pod)
    yield from others_keys(name, pod)
    yield from unwatched(name, pod)
    yield from unresolved(name, pod, objects)
    yield from stale(name, pod)
    if of == "aureole-coordinator":
        yield from gathered(name, pod)
    if of in SERVES_STRANGERS and not all(
            container.get("lifecycle", {}).get("preStop") for container in pod["spec"]["containers"]):
        yield f"{name}: stops accepting connections while its service still routes to it"
    others = OTHERS_MACHINES.get(of)
    if others and strays(pod, others):
        yield f"{name}: may run on machines with the label aureole-machines={others}"
    if not any(selects(policy["spec"]["podSelector"], labels)
               and {"Ingress", "Egress"} == set(policy["spec"]["policyTypes"])
               for policy in objects if policy["kind"] == "NetworkPolicy"):
        yield f"{name}: no network policy isolates it"
    if of not in ("aureole-postgres", "aureole-redis") and not any(
            selects(budget["spec"]["selector"], labels)
            for budget in objects if budget["kind"] == "PodDisruptionBudget"):
        yield f"{name}: no disruption budget covers it"


def wrong_object(item: Item, pods: dict[str, Item]) -> Iterator[str]:
    """Yields where an object does not fit the pods, which are known by the names of their sets."""
    kind, spec = item["kind"], item.get("spec", {})
    name = f"{kind}/{item['metadata']['name']}"
    meant: list[Item] = []
    if kind in ("PodDisruptionBudget", "NetworkPolicy", "Service", "PodMonitor"):
        selector = spec["podSelector" if kind == "NetworkPolicy" else "selector"]
        selector = {"matchLabels": selector} if kind == "Service" else selector
        meant = [pod for pod in pods.values() if selects(selector, pod["metadata"]["labels"])]
        if not meant:
            yield f"{name}: selects no pod"
    if name == "StatefulSet/aureole-coordinator":
        for key, value in FIXED.items():
            if spec.get(key) != value:
                yield f"{name}: {key} is not as released: Kubernetes refuses to upgrade it"
    elif kind in ("HorizontalPodAutoscaler", "ScaledObject"):
        target = spec["scaleTargetRef"]
        scaled = pods.get(f"{target['kind']}/{target['name']}")
        if not scaled:
            yield f"{name}: scales {target['name']}, which is not there"
        elif name == "HorizontalPodAutoscaler/aureole-worker":
            yield from misjudged(item, scaled)
    elif kind == "PodDisruptionBudget":
        always = spec.get("unhealthyPodEvictionPolicy") == "AlwaysAllow"
        kept = item["metadata"]["name"] in KEPT_UNREADY
        if always and kept:
            yield f"{name}: allows evicting pods that are not ready, and a majority may need them"
        if not always and not kept:
            yield f"{name}: a pod that is not ready can block draining its machine"
    elif kind == "Service":
        for port in spec["ports"]:
            if not all(port["targetPort"] in ports_of(pod) for pod in meant):
                yield f"{name}: its pods have no port {port['targetPort']}"
    elif kind == "PodMonitor":
        for endpoint in spec["podMetricsEndpoints"]:
            if endpoint.keys() - ENDPOINT:
                yield f"{name}: this check does not know {sorted(endpoint.keys() - ENDPOINT)}"
            if not all(endpoint["port"] in ports_of(pod) for pod in meant):
                yield f"{name}: its pods have no port {endpoint['port']}"


def wrong(objects: list[Item]) -> Iterator[str]:
    """Yields what is wrong with the objects together."""
    sets = [item for item in objects if item["kind"] in ("Deployment", "StatefulSet")]
    pods = {f"{item['kind']}/{item['metadata']['name']}": item["spec"]["template"] for item in sets}
    yield from cut_off(objects)
    yield from wrong_store_access(objects, pods)
    for name, pod in pods.items():
        yield from wrong_pod(name, pod, objects)
    for job in (item for item in objects if item["kind"] == "Job"):
        name = f"Job/{job['metadata']['name']}"
        pods[name] = job["spec"]["template"]
        yield from unconfined(name, pods[name])
        yield from others_keys(name, pods[name])
        yield from unresolved(name, pods[name], objects)
    for item in objects:
        yield from wrong_object(item, pods)


def main() -> None:
    """Checks the file of the command line."""
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    with open(sys.argv[1], encoding="utf-8") as file:
        objects = [item for item in yaml.safe_load_all(file) if item]
    own, found = [], []
    for item in objects:
        version = item["apiVersion"]
        if "." not in version.split("/", maxsplit=1)[0] or version.split("/", maxsplit=1)[0].endswith(".k8s.io"):
            own.append(item)
        elif (version, item["kind"]) not in CUSTOM:
            found.append(f"{version} {item['kind']} is a kind that this check does not know")
    if len(sys.argv) == 3:
        with open(sys.argv[2], "w", encoding="utf-8") as file:
            yaml.safe_dump_all(own, file)
    found += wrong(objects)
    for line in found:
        print(line)
    if found or not objects:
        sys.exit(1)
    print(f"{len(objects)} objects fit together")


if __name__ == "__main__":
    main()
