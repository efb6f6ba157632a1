import {randomUUID} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {Kafka, Partitioners} from 'kafkajs';

const secret = (key) => readFileSync(`${process.env.KAFKA_SECRET_DIR}/${key}`, 'utf8');
const kafka = new Kafka({
  brokers: secret('bootstrap.servers').split(','),
  ssl: {ca: secret('ca.crt')},
  sasl: {
    mechanism: secret('sasl.mechanism').toLowerCase(),
    username: secret('username'),
    password: secret('password'),
  },
  connectionTimeout: 10000,
});

const order = randomUUID();
const producer = kafka.producer({createPartitioner: Partitioners.DefaultPartitioner});
await producer.connect();
await producer.send({topic: 'shop.orders', messages: [{value: order}]});
console.log(`Produced ${order}`);
await producer.disconnect();

const rackId = process.env.KAFKA_CLIENT_RACK ?? '';
const consumer = kafka.consumer({groupId: 'shop.node', maxWaitTimeInMs: 500, rackId});
process.once('SIGTERM', () => consumer.disconnect());
await consumer.connect();
await consumer.subscribe({topics: ['shop.orders'], fromBeginning: true});
await consumer.run({eachMessage: async ({message}) => console.log(`Consumed ${message.value}`)});
