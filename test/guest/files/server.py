"""Runs the scripts that a test posts. It runs only in the guest, whose network ends in a namespace of the test.

Usage: server.py test|agent
`agent` stands in for the SSM agent. `test` also sets up the network, and serves instance metadata on the loopback.
"""

import http.server
import json
import subprocess
import sys
import tempfile
import threading

ADDRESS = "10.42.0.10"
METADATA_ADDRESS = "169.254.169.254"
PORTS = {"test": 7000, "agent": 7001}
METADATA = {"instance-id": "i-00000000000000000", "local-ipv4": ADDRESS, "instance-type": "t4g.small"}
NETWORK = f"""address add {METADATA_ADDRESS}/32 dev lo scope host
link set eth0 up
address add {ADDRESS}/24 dev eth0
route add default via 10.42.0.1
"""


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, text: str) -> None:
        self.send_response(200 if text else 404)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_request(self, code: object = None, size: object = None) -> None:
        pass


class Metadata(Handler):
    def do_PUT(self) -> None:
        self.answer("token")

    def do_GET(self) -> None:
        self.answer(METADATA.get(self.path.rstrip("/").rpartition("/")[2], ""))


class Scripts(Handler):
    def do_POST(self) -> None:
        with tempfile.NamedTemporaryFile() as script:
            script.write(self.rfile.read(int(self.headers["Content-Length"])))
            script.flush()
            ended = subprocess.run(["bash", script.name], capture_output=True, errors="replace", check=False)
        self.answer(json.dumps({"code": ended.returncode, "stdout": ended.stdout, "stderr": ended.stderr}))


if sys.argv[1] == "test":
    subprocess.run(["ip", "-batch", "-"], input=NETWORK.encode(), check=True)
    threading.Thread(target=http.server.ThreadingHTTPServer((METADATA_ADDRESS, 80), Metadata).serve_forever).start()
    subprocess.run(["systemd-notify", "--ready"], check=True)
http.server.ThreadingHTTPServer((ADDRESS, PORTS[sys.argv[1]]), Scripts).serve_forever()
