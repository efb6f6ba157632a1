"""Certificates and tokens, made on the spot by openssl; a broker with every kind of listener; a client that logs in by hand."""
import base64
import hashlib
import hmac
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import time

import kafka_schema
import kafka_wire
import penstock
from ports import free_port

PASSWORD = "canary-of-alice"
MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER")
MODULES = {"PLAIN": "plain.PlainLoginModule", "SCRAM": "scram.ScramLoginModule", "OAUTH": "oauthbearer.OAuthBearerLoginModule"}
EC = ("-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256")
# Python 3.13 rejects a CA without this extension.
CA_KEY_USAGE = ("-addext", "keyUsage=critical,digitalSignature,keyCertSign,cRLSign")


def openssl(*arguments, content=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=content, check=True, capture_output=True).stdout


def replace(path, text):
    """Whoever reads it sees the old or the new."""
    path.with_suffix(".new").write_text(text)
    os.replace(path.with_suffix(".new"), path)


def jaas(mechanism, **options):
    values = " ".join(f'{name}="{value}"' for name, value in options.items())
    return f"org.apache.kafka.common.security.{MODULES[mechanism[:5]]} required {values};"


def scram_users(**passwords):
    """Arguments of `penstock-broker format`."""
    return [word for user, password in passwords.items() for bits in (256, 512)
            for word in ("--add-scram", f"SCRAM-SHA-{bits}=[name={user},password={password}]")]


class Identity:
    """Files `key`, `certificate` and `both`. Without an issuer, or with `is_ca`, it is an authority. With `days=0`, it has expired."""

    def __init__(self, directory, name, issuer=None, days=30, hosts="IP:127.0.0.1", is_ca=False):
        self.key, self.certificate, self.both = (pathlib.Path(directory) / f"{name}.{end}" for end in ("key", "crt", "pem"))
        openssl("genpkey", *EC, "-out", self.key)
        request = ("req", "-new", "-key", self.key, "-subj", f"/O=tests/CN={name}")
        if issuer is None:
            openssl(*request, "-x509", *CA_KEY_USAGE, "-out", self.certificate)
        else:
            extension = "basicConstraints=critical,CA:TRUE" if is_ca else f"subjectAltName={hosts}"
            openssl("x509", "-req", "-CA", issuer.certificate, "-CAkey", issuer.key, "-days", days, "-copy_extensions", "copy",
                    "-out", self.certificate, content=openssl(*request, "-addext", extension, *(CA_KEY_USAGE if is_ca else ())))
        self.both.write_text(self.key.read_text() + self.certificate.read_text())


def stores(authority, own=None):
    """As Kafka's brokers and Java's clients name them."""
    keys = {"ssl.keystore.type": "PEM", "ssl.keystore.location": own.both} if own else {}
    return {"ssl.truststore.type": "PEM", "ssl.truststore.location": authority.certificate, **keys}


def tls(authority, own=None):
    context = ssl.create_default_context(cafile=authority.certificate)
    if own:
        context.load_cert_chain(own.both)
    return context


def url64(content):
    return base64.urlsafe_b64encode(content).decode().rstrip("=")


class Signer:
    """Of tokens, by RS256, PS256, ES256, Ed25519 or Ed448."""

    def __init__(self, directory, name, algorithm="RS256"):
        self.key, self.header = pathlib.Path(directory) / f"{name}.key", {"alg": algorithm, "kid": name}
        is_edwards = algorithm.startswith("Ed")
        openssl("genpkey", *(EC if algorithm == "ES256" else ("-algorithm", algorithm if is_edwards else "RSA")), "-out", self.key)
        public = openssl("pkey", "-in", self.key, "-pubout", "-outform", "DER")
        if is_edwards:
            self.header["alg"] = "EdDSA"
            self.jwk = {"kid": name, "kty": "OKP", "crv": algorithm, "x": url64(public[12:])}
        elif algorithm == "ES256":
            self.jwk = {"kid": name, "kty": "EC", "crv": "P-256", "x": url64(public[-64:-32]), "y": url64(public[-32:])}
        else:
            self.jwk = {"kid": name, "kty": "RSA", "n": url64(public[-261:-5]), "e": "AQAB"}

    def token(self, header=None, **claims):
        now = int(time.time())
        claims = {"sub": "alice", "iss": "sso", "aud": ["other", "kafka"], "iat": now, "exp": now + 3600, **claims}
        text = ".".join(url64(json.dumps(part).encode()) for part in ({**self.header, **(header or {})}, claims))
        if self.header["alg"] == "EdDSA":
            self.key.with_suffix(".in").write_text(text)
            return f"{text}.{url64(openssl('pkeyutl', '-sign', '-rawin', '-inkey', self.key, '-in', self.key.with_suffix('.in')))}"
        padding = ("-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:32") if self.header["alg"] == "PS256" else ()
        signature = openssl("dgst", "-sha256", "-sign", self.key, *padding, content=text.encode())
        if self.header["alg"] == "ES256":
            numbers = re.findall(rb"INTEGER +:(\w+)", openssl("asn1parse", "-inform", "DER", content=signature))
            signature = b"".join(int(number, 16).to_bytes(32, "big") for number in numbers)
        return f"{text}.{url64(signature)}"


class SecureBroker(penstock.Broker):
    """Beside its plain listener, in `ports`: SASL (over TLS, every mechanism), MUTUAL (certificates), EITHER, and CLEAR (SCRAM without TLS)."""

    def __init__(self, directory, overrides=None):
        self.authority = Identity(directory, "ca")
        self.identity = Identity(directory, "broker", self.authority)
        self.signer = Signer(directory, "first")
        jwks = pathlib.Path(directory) / "jwks.json"
        jwks.write_text(json.dumps({"keys": [self.signer.jwk]}))
        self.ports = {name: free_port() for name in ("PLAINTEXT", "CONTROLLER", "SASL", "MUTUAL", "EITHER", "CLEAR")}
        super().__init__(directory, {
            "listeners": ",".join(f"{name}://127.0.0.1:{port}" for name, port in self.ports.items()),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_SSL,MUTUAL:SSL,EITHER:SASL_SSL,"
                                              "CLEAR:SASL_PLAINTEXT",
            **stores(self.authority, self.identity), "ssl.client.auth": "required",
            "listener.name.sasl.sasl.enabled.mechanisms": ",".join(MECHANISMS),
            "listener.name.sasl.plain.sasl.jaas.config": jaas("PLAIN", user_alice=PASSWORD, user_bob="of-bob"),
            "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512",
            "listener.name.either.ssl.client.auth": "requested", "listener.name.either.penstock.sasl.or.certificate": "true",
            "sasl.oauthbearer.jwks.endpoint.url": jwks.as_uri(), "sasl.oauthbearer.expected.issuer": "sso",
            "sasl.oauthbearer.expected.audience": "kafka", **(overrides or {})}, ("--standalone", *scram_users(alice=PASSWORD)))
        self.port = self.ports["PLAINTEXT"]

    def connect(self, listener="SASL", own=None):
        return Client(self.ports[listener], tls(self.authority, own))


class Client(kafka_wire.Connection):
    def __init__(self, port, context=None):
        super().__init__(port)
        self.socket.settimeout(30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # Else a first request waits 40 ms behind the handshake.
        if context:
            self.socket = context.wrap_socket(self.socket, server_hostname="127.0.0.1")

    def call(self, api, version, client="test", **values):
        return kafka_schema.decode_response(api, version, self.ask(kafka_schema.encode_request(api, version, values, client=client)))[1]

    def is_served(self):
        try:
            self.call("Metadata", 4, Topics=[])
        except (EOFError, ConnectionError, ssl.SSLError):
            return False
        return True

    def say(self, message):
        return self.call("SaslAuthenticate", 2, AuthBytes=message.encode())

    def log_in(self, mechanism="PLAIN", user="alice", secret=PASSWORD):
        """The broker's last answer."""
        self.call("SaslHandshake", 1, Mechanism=mechanism)
        if mechanism == "PLAIN":
            return self.say(f"\0{user}\0{secret}")
        if mechanism == "OAUTHBEARER":
            answer = self.say(f"n,,\1auth=Bearer {secret}\1\1")
            return self.say("\1") if answer["AuthBytes"] else answer
        digest, first = "sha" + mechanism[-3:], f"n={user},r=nonce"
        answer = self.say("n,," + first)
        if answer["ErrorCode"]:
            return answer
        nonce, salt, count = (field[2:] for field in answer["AuthBytes"].decode().split(","))
        key = hmac.digest(hashlib.pbkdf2_hmac(digest, secret.encode(), base64.b64decode(salt), int(count)), b"Client Key", digest)
        said = f"{first},{answer['AuthBytes'].decode()},c=biws,r={nonce}"
        proof = bytes(a ^ b for a, b in zip(key, hmac.digest(hashlib.new(digest, key).digest(), said.encode(), digest)))
        return self.say(f"c=biws,r={nonce},p={base64.b64encode(proof).decode()}")
