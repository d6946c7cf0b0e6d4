"""An admission webhook that adds sidecar.pl to pods, as a service mesh does. It runs beside the control plane."""

import base64
import json
import os
import ssl
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

SIDECAR = {
    "name": "istio-proxy",
    "image": "localhost/pgmesh:1",
    "command": ["perl", "-e", Path(__file__).with_name("sidecar.pl").read_text(encoding="utf-8")],
    "workingDir": "/",
    "resources": {"limits": {"cpu": "10m", "memory": "32Mi"}},
    "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
}
# Istio puts its container first when the application is to wait for it.
PATCH = [{"op": "add", "path": "/spec/containers/0", "value": SIDECAR}]


class Injector(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        review["response"] = {
            "uid": review.pop("request")["uid"],
            "allowed": True,
            "patchType": "JSONPatch",
            "patch": base64.b64encode(json.dumps(PATCH).encode()).decode(),
        }
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    work = Path(os.environ["KUBE_WORK"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(work / "api.crt", work / "api.key")
    server = ThreadingHTTPServer(("10.200.0.1", 8443), Injector)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
