"""A proxyless gRPC client that the tests control over HTTP. Node/grpc_client.js describes the interface."""
import functools
import http.server
import json
import sys
import urllib.parse

import grpc
import grpc.experimental


@functools.cache
def channel(target):
    return grpc.secure_channel(f"xds:///{target}", grpc.xds_channel_credentials(grpc.experimental.insecure_channel_credentials()))


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        call = channel(query["target"]).unary_unary(f"/test.Echo/{query['method']}")
        metadata = [("x-user", query["user"])] if "user" in query else []
        results = []
        try:
            while len(results) < int(query["count"]):
                results.append(call(b"", metadata=metadata).decode())
        except grpc.RpcError as error:
            results.append(f"{error.code().name}: {error.details()}")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(results).encode())

    def log_message(self, *args):
        pass


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
