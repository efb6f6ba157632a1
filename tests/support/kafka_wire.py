"""Kafka's wire format written by hand, for requests that no client would send: whole and broken ones, and a raw
connection to send them over."""
import socket
import struct
import time

PRODUCE, FETCH, LIST_OFFSETS, METADATA, OFFSET_COMMIT, FIND_COORDINATOR, JOIN_GROUP, HEARTBEAT = 0, 1, 2, 3, 8, 10, 11, 12
API_VERSIONS, CREATE_TOPICS = 18, 19
FRAME_MAX = 104857600
INT32_MAX, INT64_MAX = 2**31 - 1, 2**63 - 1
NONE, OUT_OF_RANGE, CORRUPT, UNKNOWN_TOPIC, TOO_LARGE, METADATA_TOO_LARGE = 0, 1, 2, 3, 10, 12
REQUIRED_ACKS, INCONSISTENT_PROTOCOL, INVALID_GROUP, UNKNOWN_MEMBER, SESSION_TIMEOUT = 21, 23, 24, 25, 26
INVALID_TOPIC, INVALID_PARTITIONS, INVALID_REPLICATION, POLICY_VIOLATION = 17, 37, 38, 44
TIMESTAMP, UNSUPPORTED_VERSION, INVALID_REQUEST, UNSUPPORTED_CODEC, INVALID_RECORD = 32, 35, 42, 76, 87
MB = 1 << 20


def int16(v):
    return struct.pack(">h", v)


def int32(v):
    return struct.pack(">i", v)


def int64(v):
    return struct.pack(">q", v)


def string(text):
    return int16(-1) if text is None else int16(len(text)) + text.encode()


def data(value):
    return int32(-1) if value is None else int32(len(value)) + value


def uvarint(v):
    out = bytearray()
    while v >= 0x80:
        out.append(v & 0x7F | 0x80)
        v >>= 7
    return bytes(out) + bytes([v])


def varint(v):
    return uvarint((v << 1) ^ (v >> 63))


def array(items):
    return int32(len(items)) + b"".join(items)


def frame(content):
    return int32(len(content)) + content


def header(key, version, correlation=7, client="bad", tags=None):
    text = int16(key) + int16(version) + int32(correlation) + string(client)
    return text if tags is None else text + tags


def request(key, version, body, **options):
    return frame(header(key, version, **options) + body)


CRC_TABLE = []
for n in range(256):
    for _ in range(8):
        n = n >> 1 ^ (0x82F63B78 if n & 1 else 0)
    CRC_TABLE.append(n)


def crc32c(content):
    crc = 0xFFFFFFFF
    for byte in content:
        crc = crc >> 8 ^ CRC_TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def record(delta=0, key=b"k", value=b"v", time_delta=0, headers=b"\0", key_size=None, extra=b""):
    key_size = len(key) if key_size is None else key_size
    body = b"\0" + varint(time_delta) + varint(delta) + varint(key_size) + key + varint(len(value)) + value
    body += headers + extra
    return varint(len(body)) + body


# What is sent in place of a batch's records, and is none.
MALFORMED_RECORDS = {
    "a key beyond the record": record(key_size=5000),
    "a key beyond any": record(key_size=INT32_MAX),
    "too many headers": record(headers=varint(1000)),
    "negative headers": record(headers=varint(-1)),
    "a header key that is null": record(headers=varint(1) + varint(-1) + varint(0)),
    "a header value beyond the record": record(headers=varint(1) + varint(1) + b"h" + varint(900)),
    "bytes left inside": record(extra=b"zz"),
    "bytes left behind": record() + b"zz",
    "an empty record": b"\0",
    "a record beyond the batch": varint(4000) + b"x",
    "an endless varint": b"\xff" * 12,
}


def batch(records=None, count=1, last_delta=None, attributes=0, base_offset=0, magic=2, length=None, crc=None,
          timestamp=None, max_timestamp=None, producer=(-1, -1, -1)):
    """`producer` has its id, its epoch and the sequence of the first record."""
    records = record() if records is None else records
    timestamp = int(time.time() * 1000) if timestamp is None else timestamp
    max_timestamp = timestamp if max_timestamp is None else max_timestamp
    checked = int16(attributes) + int32(count - 1 if last_delta is None else last_delta) + int64(timestamp)
    producer_id, epoch, sequence = producer
    checked += int64(max_timestamp) + int64(producer_id) + int16(epoch) + int32(sequence) + int32(count) + records
    crc = crc32c(checked) if crc is None else crc
    tail = int32(-1) + struct.pack(">bI", magic, crc) + checked
    return int64(base_offset) + int32(len(tail) if length is None else length) + tail


def produce(records, topic="bad", version=7, acks=-1, transactional_id=None):
    partitions = array([int32(0) + data(records)])
    head = string(transactional_id) + int16(acks) + int32(5000)
    return request(PRODUCE, version, head + array([string(topic) + partitions]))


def fetch(offset, wait=0, bytes_min=0, bytes_max=MB, partition_bytes=MB):
    partitions = array([int32(0) + int64(offset) + int32(partition_bytes)])
    head = int32(-1) + int32(wait) + int32(bytes_min) + int32(bytes_max) + b"\0"
    return request(FETCH, 4, head + array([string("bad") + partitions]))


def end_offset(leader, topic, partition, is_committed):
    """Where readers of committed records are, or all others, at the end of the partition."""
    body = int32(-1) + bytes([is_committed]) + array([string(topic) + array([int32(partition) + int64(-1)])])
    with Connection(leader.port, leader.host) as connection:
        answer = connection.ask(request(LIST_OFFSETS, 2, body))
    error, _, offset = struct.unpack(">hqq", answer[-18:])
    if error != NONE:
        raise AssertionError(f"the end of {topic}-{partition}: error {error}")
    return offset


class Connection:
    def __init__(self, port, host="127.0.0.1", source=None):
        self.socket = socket.create_connection((host, port), timeout=10, source_address=source and (source, 0))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def send(self, content):
        try:
            self.socket.sendall(content)
        except (ConnectionResetError, BrokenPipeError):
            pass  # Closed while we were still sending.

    def take(self, size):
        content = bytearray()
        while len(content) < size:
            part = self.socket.recv(min(MB, size - len(content)))
            if not part:
                raise EOFError(f"closed after {len(content)} of {size} bytes")
            content += part
        return bytes(content)

    def answer(self):
        return self.take(struct.unpack(">i", self.take(4))[0])

    def ask(self, content):
        self.send(content)
        return self.answer()

    def ends(self):
        """What came before the end of the connection."""
        content = b""
        try:
            while part := self.socket.recv(65536):
                content += part
        except ConnectionResetError:
            pass
        return content
