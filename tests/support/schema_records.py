"""Orders that confluent-kafka's own serializers write, and the JSON that they must decode to."""
import base64
import datetime
import decimal
import pathlib
import sys
import uuid

import libraries

sys.path.insert(0, str(libraries.confluent_serializers()))
from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.confluent.type import decimal_pb2
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2
from google.type import date_pb2

SCHEMAS = pathlib.Path(__file__).resolve().parent / "schemas"
TOPICS = ["avro", "protobuf", "json", "bare", "undecodable"]
CONFIG = {"subject.name.strategy.type": "TOPIC"}
ID = 9007199254740993
NOTE = "<img src=x onerror=alert(1)><script>alert(2)</script>"
PLACED = datetime.datetime(2024, 2, 29, 13, 0, 0, 123000, datetime.UTC)
TRACE = "123e4567-e89b-12d3-a456-426614174000"

JSON_ORDER = {"id": ID, "note": NOTE, "address": {"city": "Zürich", "zip": 8001}}
SHARED = {**JSON_ORDER, "status": "PAID", "weights": [0.1, -2.5e-9], "stock": {"a\n": -1}}
DECODED = {**SHARED, "total": "-1234.50", "placed": "2024-02-29T13:00:00.123Z", "signature": "AP8="}
AVRO_INNER = {**SHARED, "note": None, "total": decimal.Decimal("-1234.50"), "placed": PLACED, "due": datetime.date(1969, 12, 31),
              "opens": datetime.time(8, 30, 0, 5), "trace": uuid.UUID(TRACE), "payment": {"last4": 42}, "signature": b"\0\xff"}
AVRO_ORDER = {**AVRO_INNER, "note": NOTE, "payment": "cash", "replaces": AVRO_INNER}
AVRO_DECODED_INNER = {**DECODED, "note": None, "due": "1969-12-31", "opens": "08:30:00.000005", "trace": TRACE,
                      "payment": {"last4": 42}, "replaces": None}
AVRO_DECODED = {**AVRO_DECODED_INNER, "note": NOTE, "payment": "cash", "replaces": AVRO_DECODED_INNER}
PROTO_DECODED = {**DECODED, "due": {"year": 1969, "month": 12, "day": 31}, "card": {"last4": 42}, "returns": 0}


def add_message(messages, name, *fields):
    """Each field is "[repeated] TYPE NAME". They are numbered in order."""
    kinds = descriptor_pb2.FieldDescriptorProto
    message = messages.add(name=name)
    for number, text in enumerate(fields, 1):
        *label, kind, field_name = text.split()
        field = message.field.add(name=field_name, number=number, label=kinds.LABEL_REPEATED if label else kinds.LABEL_OPTIONAL)
        if kind.startswith("."):
            field.type_name, field.type = kind, kinds.TYPE_ENUM if kind == ".shop.Status" else kinds.TYPE_MESSAGE
        else:
            field.type = kinds.Type.Value(f"TYPE_{kind.upper()}")
    return message


def build_proto_files():
    """Returns what protoc would generate from the files in schemas/."""
    address = descriptor_pb2.FileDescriptorProto(name="shop/address.proto", package="shop", syntax="proto3")
    add_message(address.message_type, "Address", "string city", "int32 zip")
    imports = [module.DESCRIPTOR.name for module in (decimal_pb2, timestamp_pb2, date_pb2)]
    file = descriptor_pb2.FileDescriptorProto(name="order.proto", package="shop", syntax="proto3", dependency=[*imports, address.name])
    file.enum_type.add(name="Status", value=[{"name": "NEW", "number": 0}, {"name": "PAID", "number": 1}])
    add_message(file.message_type, "OrderKey", "sint64 id")
    order = add_message(
        file.message_type, "Order", "int64 id", "string note", ".shop.Address address", ".shop.Status status",
        ".confluent.type.Decimal total", ".google.protobuf.Timestamp placed", ".google.type.Date due", "string voucher",
        ".shop.Order.Card card", "repeated double weights", "repeated .shop.Order.StockEntry stock", "bytes signature", "uint32 returns")
    order.oneof_decl.add(name="payment")
    order.field[7].oneof_index = order.field[8].oneof_index = 0
    add_message(order.nested_type, "Card", "fixed32 last4")
    add_message(order.nested_type, "StockEntry", "string key", "int32 value").options.map_entry = True
    return [descriptor_pool.Default().AddSerializedFile(one.SerializeToString()) for one in (address, file)]


PROTO_FILES = build_proto_files()
OrderKey, Order = (message_factory.GetMessageClass(PROTO_FILES[1].message_types_by_name[name]) for name in ("OrderKey", "Order"))
PROTO_ORDER = Order(**SHARED, total={"value": (-123450).to_bytes(3, "big", signed=True), "scale": 2}, placed=PLACED,
                    due=PROTO_DECODED["due"], card={"last4": 42}, signature=b"\0\xff")


def order_serializers(registry, validate=True, **config):
    """Returns a serializer and an order for each format. It also makes the registry return Protobuf schemas as text."""
    client, config = SchemaRegistryClient({"url": registry.url}), {**CONFIG, **config}
    for file in PROTO_FILES:
        registry.texts[base64.b64encode(file.serialized_pb).decode()] = (SCHEMAS / file.name).read_text()
    client.register_schema("common/address", Schema((SCHEMAS / "address.avsc").read_text(), "AVRO"))
    client.register_schema("address-json", Schema('{"type": "object", "required": ["city"]}', "JSON"))
    avro = Schema((SCHEMAS / "order.avsc").read_text(), "AVRO", [SchemaReference("shop.common.Address", "common/address", 1)])
    json = Schema((SCHEMAS / "order.schema.json").read_text(), "JSON", [SchemaReference("address.json", "address-json", 1)])
    return {"avro": (AvroSerializer(client, avro, conf=config), AVRO_ORDER),
            "protobuf": (ProtobufSerializer(Order, client, config), PROTO_ORDER),
            "json": (JSONSerializer(json, client, conf={**config, "validate": validate}), JSON_ORDER)}


def deserializers(registry, validate=True):
    """Returns confluent-kafka's deserializer of orders for each format."""
    client = SchemaRegistryClient({"url": registry.url})
    return {"avro": AvroDeserializer(client, conf=CONFIG), "protobuf": ProtobufDeserializer(Order, CONFIG, client),
            "json": JSONDeserializer(None, schema_registry_client=client, conf={**CONFIG, "validate": validate})}


def fill(broker, registry):
    """Each format's topic gets an order with a schema ID in its prefix, then one with a GUID in a header, then a tombstone."""
    producer = Producer({"bootstrap.servers": broker.bootstrap})
    client = SchemaRegistryClient({"url": registry.url})
    keys = {"avro": AvroSerializer(client, '"string"', conf=CONFIG)("order-1", SerializationContext("avro", MessageField.KEY)),
            "protobuf": ProtobufSerializer(OrderKey, client, CONFIG)(OrderKey(id=-7), SerializationContext("protobuf", MessageField.KEY)),
            "json": b"plain"}
    values = {}
    for config in ({}, {"schema.id.serializer": header_schema_id_serializer}):
        for topic, (serialize, order) in order_serializers(registry, **config).items():
            headers = []
            value = serialize(order, SerializationContext(topic, MessageField.VALUE, headers))
            values.setdefault(topic, value)
            producer.produce(topic, value, keys[topic], headers=headers)
    for topic, key in keys.items():
        producer.produce(topic, None, key)
    card = ProtobufSerializer(Order.Card, client, CONFIG)(Order.Card(last4=7), SerializationContext("protobuf", MessageField.VALUE))
    producer.produce("protobuf", card)
    producer.produce("bare", values["avro"][5:], OrderKey(id=-7).SerializeToString())
    for key, value in ((b"unknown", b"\0\0\0\x03\xe7\xff"), (b"cut", values["avro"][:20]), (b"good", values["avro"])):
        producer.produce("undecodable", value, key)
    assert producer.flush(60) == 0
