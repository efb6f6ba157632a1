// Runs KafkaJS producers. tests/comparison/client_process.py describes the input and the output.
const readline = require('node:readline');
const {Kafka, logLevel} = require('kafkajs');

const kafka = new Kafka({brokers: process.argv[2].split(','), logLevel: logLevel.NOTHING});

// KafkaJS has no send queue. As an application would, this awaits each send, and batches the records that arrive meanwhile.
// Each send has one partition. When KafkaJS 2.2.4 retries, it skips the brokers that have already responded, and so reports success
// for records whose leadership has moved to one of them.
function createSender(topic, acks) {
  const producer = kafka.producer();
  const connected = producer.connect();
  const partitions = [];
  async function flush(queued) {
    const messages = queued.splice(0);
    if (messages.length === 0) return;
    const result = await producer.send({topic, acks, messages}).then(() => 'ok', (error) => JSON.stringify(error.message));
    console.log(messages.map(({key}) => `${key} ${result}`).join('\n'));
  }
  return (message) => {
    const partition = partitions[message.partition] ??= {queued: [], previous: connected};
    partition.queued.push(message);
    partition.previous = partition.previous.then(() => flush(partition.queued));
  };
}

const senders = {};
readline.createInterface({input: process.stdin}).on('close', () => process.exit()).on('line', (line) => {
  const [name, acks, topic, partition, key, size] = line.split(' ');
  senders[name] ??= createSender(topic, acks === 'all' ? -1 : Number(acks));
  senders[name]({partition: Number(partition), key, value: Buffer.alloc(Number(size))});
});
