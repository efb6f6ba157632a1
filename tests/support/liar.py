"""A broker whose answers are well formed and wrong: it passes requests on to a real one, and changes what that says."""
import socketserver
import struct
import threading

import kafka_schema
import kafka_wire


class Liar(socketserver.ThreadingTCPServer):
    """`lies`: by the name of an API, a function that changes the fields of its answers. A context manager."""
    daemon_threads = True

    def __init__(self, broker, lies):
        super().__init__(("127.0.0.1", 0), Passage)
        self.broker, self.lies, self.port = broker, lies, self.server_address[1]
        self.bootstrap = f"127.0.0.1:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.05,)).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def retell(self, request, answer):
        key, version = struct.unpack(">hh", request[:4])
        api = kafka_schema.apis()[key][0]
        if api not in ("Metadata", "DescribeCluster", *self.lies):
            return answer
        correlation, fields = kafka_schema.decode_response(api, version, answer)
        for node in fields.get("Brokers", []):
            node["Port"] = self.port
        self.lies.get(api, lambda _: None)(fields)
        of = kafka_schema.message(api + "Response")
        is_flexible = of.is_flexible(version)
        header = kafka_wire.int32(correlation) + bytes(is_flexible and api != "ApiVersions")
        return header + kafka_schema.encode_struct(of.root, fields, version, is_flexible)


class Passage(socketserver.StreamRequestHandler):
    def handle(self):
        with kafka_wire.Connection(self.server.broker.port) as upstream:
            while size := self.rfile.read(4):
                request = self.rfile.read(struct.unpack(">i", size)[0])
                self.wfile.write(kafka_wire.frame(self.server.retell(request, upstream.ask(size + request))))
