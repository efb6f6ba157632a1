"""visit.py LIBRARY VISITS: writes a record for each visit. One line each: "in", or why not."""
import concurrent.futures
import json
import sys
import time


def confluent(visit):
    import confluent_kafka
    heard = []
    config = {"bootstrap.servers": visit["address"], "security.protocol": visit["protocol"], "ssl.ca.location": visit["ca"],
              "error_cb": lambda error: heard.append(error.str()), "log_level": 0}
    if "own" in visit:
        config |= {"ssl.certificate.location": visit["own"], "ssl.key.location": visit["own"]}
    elif visit["mechanism"] == "OAUTHBEARER":
        config |= {"sasl.mechanism": "OAUTHBEARER", "oauth_cb": lambda _: (visit["secret"], time.time() + 3600)}
    else:
        config |= {"sasl.mechanism": visit["mechanism"], "sasl.username": "alice", "sasl.password": visit["secret"]}
    producer = confluent_kafka.Producer(config)
    producer.produce("test", b"hello", on_delivery=lambda error, _: heard.append(error or "in"))
    while not heard:
        producer.poll(0.1)
    return heard[0]


def pure(visit):
    import kafka
    from kafka.sasl.oauth import AbstractTokenProvider

    class Given(AbstractTokenProvider):
        def token(self):
            return visit["secret"]
    # It tells of a refusal only by never getting anywhere.
    wait_ms = 60_000 if visit["is_right"] else 1000
    try:
        producer = kafka.KafkaProducer(
            bootstrap_servers=visit["address"], security_protocol=visit["protocol"], ssl_cafile=visit["ca"], ssl_certfile=visit.get("own"),
            ssl_keyfile=visit.get("own"), sasl_mechanism=visit.get("mechanism"), sasl_plain_username="alice",
            sasl_plain_password=visit.get("secret"), sasl_oauth_token_provider=Given(), api_version_auto_timeout_ms=wait_ms, max_block_ms=wait_ms)
        producer.send("test", b"hello").get(60)
    except (kafka.errors.KafkaError, OSError) as refused:
        return repr(refused)
    return "in"


with concurrent.futures.ThreadPoolExecutor(16) as pool:
    print(*pool.map({"confluent-kafka": confluent, "kafka-python": pure}[sys.argv[1]], json.loads(sys.argv[2])), sep="\n")
