"""Enforces the NetworkPolicy objects with iptables on the nodes of kube.sh, and leads connections into sidecars.

It runs beside the control plane, and removes its policy rules when it is terminated. A pod has no network until
the API server knows its address, so no connection can be older than the rules. It understands only the parts of
a policy that the tests use, and fails on others.
"""

import json
import os
import signal
import ssl
import subprocess
import threading
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Object = dict[str, Any]
WORK = Path(os.environ["KUBE_WORK"])
# Istio exempts kubelet's probes too.
REDIRECT = """for n in /run/netns/*; do
    nsenter --net="$n" ip -o address | grep -q " $0/" &&
        exec nsenter --net="$n" iptables -t nat -A PREROUTING -p tcp ! -s "${0%.*}.1" -j REDIRECT --to-ports 15006
done"""


def list_objects(path: str) -> list[Object]:
    token = (WORK / "tokens.csv").read_text(encoding="utf-8").split(",")[0]
    request = urllib.request.Request(f"https://10.200.0.1:6443/{path}", headers={"Authorization": f"Bearer {token}"})
    context = ssl.create_default_context(cafile=WORK / "api.crt")
    with urllib.request.urlopen(request, context=context, timeout=60) as reply:
        return list(json.load(reply)["items"])


def select(pods: list[Object], policy: Object, selector: Object) -> list[str]:
    assert set(selector) <= {"matchLabels"}, selector
    return [
        pod["status"]["podIP"]
        for pod in pods
        if pod["metadata"]["namespace"] == policy["metadata"]["namespace"]
        and selector.get("matchLabels", {}).items() <= pod["metadata"].get("labels", {}).items()
    ]


def list_peers(pods: list[Object], policy: Object, peers: list[Object]) -> list[str]:
    assert all(set(peer) == {"podSelector"} for peer in peers), peers
    return [ip for peer in peers for ip in select(pods, policy, peer["podSelector"])] if peers else ["0.0.0.0/0"]


def translate(pods: list[Object], policies: list[Object], direction: str) -> Iterator[str]:
    own, other, peers = ("-d", "-s", "from") if direction == "Ingress" else ("-s", "-d", "to")
    unrestricted = {pod["status"]["podIP"] for pod in pods}
    for policy in policies:
        selected = select(pods, policy, policy["spec"]["podSelector"])
        if not selected or direction not in policy["spec"]["policyTypes"]:
            continue
        unrestricted -= set(selected)
        for rule in policy["spec"].get(direction.lower(), []):
            ports = [f"-p {port['protocol']} --dport {port['port']:d}" for port in rule.get("ports", [])]
            for peer in list_peers(pods, policy, rule.get(peers, [])):
                for port in ports or [""]:
                    yield f"-A {direction} {own} {','.join(selected)} {other} {peer} {port} -j RETURN"
    for address in sorted(unrestricted):
        yield f"-A {direction} {own} {address} -j RETURN"
    yield f"-A {direction} {own} 10.201.0.0/16 -j DROP"


def make_rules(pods: list[Object], policies: list[Object]) -> list[str]:
    rules = [":Egress -", ":Ingress -", "-A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT"]
    for direction in ("Egress", "Ingress"):
        rules += [f"-A FORWARD -j {direction}", *translate(pods, policies, direction)]
    return rules


def list_nodes() -> dict[str, str]:
    """Returns a process of each node that is running."""
    nodes = {path.parent.name: path.read_text(encoding="utf-8").strip() for path in WORK.glob("n?/pid")}
    return {name: pid for name, pid in nodes.items() if Path("/proc", pid, "ns").exists()}


def run_on(pid: str, *command: str, text: str = "") -> bool:
    words = ["nsenter", "--target", pid, "--net", "--mount", *command]
    return subprocess.run(words, input=text, text=True, check=False).returncode == 0


def install(pid: str, rules: list[str]) -> bool:
    """Uses the mangle table, which sees a packet after its Service was resolved, and has no rules of kube-proxy."""
    return run_on(pid, "iptables-restore", "--noflush", text="\n".join(["*mangle", "-F FORWARD", *rules, "COMMIT\n"]))


def connect_pod(pod: Object, nodes: dict[str, str], redirected: set[str]) -> bool:
    """Returns whether the pod may use the network. The nodes do not reuse an address during a test."""
    address, pid = pod["status"].get("podIP"), nodes.get(pod["spec"].get("nodeName"))
    if not address or all(container["name"] != "istio-proxy" for container in pod["spec"]["containers"]):
        return bool(address)
    if address not in redirected and pid and run_on(pid, "sh", "-c", REDIRECT, address):
        redirected.add(address)
    return address in redirected


def main() -> None:
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    installed: dict[str, list[str]] = {}
    redirected: set[str] = set()
    while not stopping.wait(0.5):
        nodes = list_nodes()
        pods = [pod for pod in list_objects("api/v1/pods") if connect_pod(pod, nodes, redirected)]
        rules = make_rules(pods, list_objects("apis/networking.k8s.io/v1/networkpolicies"))
        for pid in nodes.values():
            if installed.get(pid) != rules and install(pid, rules):
                installed[pid] = rules
    for pid in list_nodes().values():
        install(pid, [])


if __name__ == "__main__":
    main()
