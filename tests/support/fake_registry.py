"""The part of Confluent's Schema Registry API that its serializers and deserializers call."""
import http.server
import json
import threading
import urllib.parse
import uuid


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, status, body):
        content = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/vnd.schemaregistry.v1+json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def parts(self):
        return [urllib.parse.unquote(part) for part in urllib.parse.urlsplit(self.path).path.split("/")[1:]]

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.reply(200, self.server.register(self.parts()[1], body))

    def do_GET(self):
        registry = self.server
        registry.requests.append(self.path)
        if registry.hangs:
            registry.closing.wait()
        elif registry.authorization not in (None, self.headers["Authorization"]):
            self.reply(401, {"error_code": 401, "message": "Unauthorized"})
        elif found := registry.find(self.parts()):
            is_serialized = "format=serialized" in self.path
            self.reply(200, found if is_serialized else {**found, "schema": registry.texts.get(found["schema"], found["schema"])})
        elif self.parts()[0] == "subjects":
            self.reply(404, {"error_code": 40401, "message": "Subject not found"})
        else:
            self.reply(404, {"error_code": 40403, "message": "Schema not found"})


class FakeRegistry(http.server.ThreadingHTTPServer):
    """`texts` maps serialized Protobuf descriptors to the .proto text that a real registry would return."""

    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.schemas, self.texts, self.requests = [], {}, []
        self.authorization, self.hangs, self.closing = None, False, threading.Event()

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.closing.set()
        self.shutdown()
        self.server_close()

    def register(self, subject, body):
        versions = [one for one in self.schemas if one["subject"] == subject]
        for one in versions:
            if one["schema"] == body["schema"]:
                return one
        number = len(self.schemas) + 1
        added = {**body, "subject": subject, "version": len(versions) + 1, "id": number, "guid": str(uuid.UUID(int=0xabc << 100 | number))}
        if added.get("schemaType") == "AVRO":
            del added["schemaType"]
        self.schemas.append(added)
        return added

    def find(self, path):
        for one in reversed(self.schemas):
            if path in (["schemas", "ids", str(one["id"])], ["schemas", "guids", one["guid"]],
                        ["subjects", one["subject"], "versions", str(one["version"])], ["subjects", one["subject"], "versions", "latest"]):
                return one
        return None
