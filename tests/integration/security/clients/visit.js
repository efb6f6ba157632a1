// visit.js VISITS: writes a record for each visit with kafkajs. One line each: "in", or why not.
const { readFileSync } = require("fs");
const { Kafka, logLevel } = require("kafkajs");

async function go({ address, ca, own, mechanism, secret }) {
  const ssl = { ca: readFileSync(ca), ...(own && { key: readFileSync(own), cert: readFileSync(own) }) };
  const sasl = mechanism && { mechanism, username: "alice", password: secret, oauthBearerProvider: async () => ({ value: secret }) };
  const producer = new Kafka({ brokers: [address], ssl, sasl, logLevel: logLevel.NOTHING, connectionTimeout: 30000, retry: { retries: 0 } }).producer();
  await producer.connect();
  await producer.send({ topic: "test", messages: [{ value: "hello" }] });
  return "in";
}

Promise.all(JSON.parse(process.argv[2]).map((visit) => go(visit).catch((refused) => JSON.stringify(refused.message))))
  .then((lines) => process.stdout.write(lines.join("\n") + "\n", () => process.exit()));
