"""As much of the Kubernetes API server as packaging/container/services.sh and the chart's upgrade.sh use.

    kubernetes_api.py CERTIFICATE KEY POD_ADDRESS

It writes its port to api.port and its objects to api.json. While api.down exists, it answers 503. If api.race contains
"MEMBER TERM", that member's write arrives just after the next read of the Service. The lists of objects come from
api.statefulsets and api.pods. Deletions and evictions of pods are only recorded. Port 8008 of the pods gives the
status and body that api.member has for each path.
"""

import http.server
import json
import ssl
import sys
import threading
from pathlib import Path
from typing import Any

PREFIX = "/api/v1/namespaces/shop/"
state: dict[str, Any] = {
    "service": {"metadata": {"resourceVersion": "1"}, "spec": {}},
    "readers": {},
    "annotations": {},
    "conflicts": 0,
    "listings": 0,
    "replaced": [],
}


def replace_file(name: str, content: str) -> None:
    Path(name + ".new").write_text(content)
    Path(name + ".new").rename(name)


def write_service(selector: dict[str, str], annotations: dict[str, str]) -> None:
    version = str(int(state["service"]["metadata"]["resourceVersion"]) + 1)
    state["service"] = {"metadata": {"resourceVersion": version, "annotations": annotations}, "spec": {"selector": selector}}


def read_service() -> Any:
    service, race = state["service"], Path("api.race")
    if race.exists():
        member, term = race.read_text().split()
        write_service({**service["spec"]["selector"], "pgmesh/member": member}, {**service["metadata"]["annotations"], "pgmesh/term": term})
        race.unlink()
    return service


def patch_service(patch: Any) -> int:
    current = state["service"]["metadata"]["resourceVersion"]
    if patch["metadata"].get("resourceVersion", current) != current:
        state["conflicts"] += 1
        return 409
    write_service(patch["spec"]["selector"], patch["metadata"]["annotations"])
    return 200


def patch_pod(name: str, metadata: Any) -> int:
    if "labels" in metadata:
        state["readers"][name] = metadata["labels"]["pgmesh/reader"]
    state["annotations"].setdefault(name, {}).update(metadata.get("annotations", {}))
    return 200


def list_objects(kind: str) -> Any:
    found = json.loads(Path("api." + kind).read_text())
    for item in found["items"]:
        item["metadata"]["annotations"] = state["annotations"].get(item["metadata"]["name"], {})
    return found


class JsonHandler(http.server.BaseHTTPRequestHandler):
    def send_reply(self, status: int, reply: Any) -> None:
        content = json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


class Handler(JsonHandler):
    def find_reply(self, body: bytes) -> tuple[int, Any]:
        if self.headers["Authorization"] != "Bearer secret":
            return 401, {}
        if Path("api.down").exists():
            return 503, {}
        if self.path == PREFIX + "services/live-rw":
            return (200, read_service()) if self.command == "GET" else (patch_service(json.loads(body)), {})
        if self.path.startswith(PREFIX + "pods/") and self.command == "PATCH":
            return patch_pod(self.path.split("/")[-1], json.loads(body)["metadata"]), {}
        if "?labelSelector=" in self.path:
            kind = self.path.split("?")[0].split("/")[-1]
            state["listings"] += kind == "pods"
            return 200, list_objects(kind)
        if self.path.startswith(PREFIX + "pods/") and self.command in ("DELETE", "POST"):
            state["replaced"].append(self.path.removeprefix(PREFIX + "pods/"))
            return 200, {}
        return 404, {}

    def answer_request(self) -> None:
        status, reply = self.find_reply(self.rfile.read(int(self.headers["Content-Length"] or 0)))
        replace_file("api.json", json.dumps(state))
        self.send_reply(status, reply)

    do_GET = do_PATCH = do_DELETE = do_POST = answer_request


class MemberHandler(JsonHandler):
    def do_GET(self) -> None:
        self.send_reply(*json.loads(Path("api.member").read_text()).get(self.path, (503, {})))


def main() -> None:
    member = http.server.HTTPServer((sys.argv[3], 8008), MemberHandler)
    threading.Thread(target=member.serve_forever, daemon=True).start()
    server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[1], sys.argv[2])
    server.socket = context.wrap_socket(server.socket, server_side=True)
    replace_file("api.port", str(server.server_address[1]))
    server.serve_forever()


if __name__ == "__main__":
    main()
