"""The key exchange group of TLS connections. It decides the cost of a handshake, and hosts prefer different groups."""
import pathlib
import re
import subprocess
import sys

GROUP = "X25519"
# OpenSSL reads its configuration once, so this must be set before a process starts. Consul has Go's TLS, which accepts the group.
ENVIRONMENT = {"OPENSSL_CONF": str(pathlib.Path(__file__).resolve().with_name("openssl.cnf"))}


def verify(host: str, port: int) -> None:
    """Ends the run unless an OpenSSL client, such as a load generator, negotiates the expected group with that agent."""
    command = ["openssl", "s_client", "-brief", "-connect", f"{host}:{port}"]
    output = subprocess.run(command, input="", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60).stdout
    if not re.search(rf"(Temp Key|Negotiated TLS1.3 group): {GROUP}\b", output):
        sys.exit(f"a TLS connection to {host}:{port} did not negotiate {GROUP}:\n{output}")
