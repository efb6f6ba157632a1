// page/scan.js against made-up logs: every match once, and in order, however the steps fall.
import assert from 'node:assert/strict';
import {Scan} from '../../cli/console/page/scan.js';

for (let seed = 1; seed <= 300; ++seed) {
  let state = seed;
  const below = (bound) => (state = state * 48271 % 2147483647) % bound;
  const [newestFirst, isStopped, rarity] = [seed % 2 === 0, seed % 3 === 0, 1 + below(3) * 20];
  const logs = Array.from({length: 1 + below(6)}, (_, partition) => {
    let [offset, timestamp] = [below(9), 0];
    return Array.from({length: below(700)}, () => ({partition, offset: offset += 1 + below(2), timestamp: timestamp += below(9), matches: !below(rarity)}));
  });
  async function read({partition, from, to, limit, keepLast}) {
    let next = Math.min(to, from + 1 + below(200));
    let seen = logs[partition].filter(({offset}) => offset >= from && offset < next);
    const found = seen.filter((record) => record.matches);
    if (!keepLast && found.length >= limit) next = found[limit - 1].offset + 1;
    seen = seen.filter(({offset}) => offset < next);
    return {records: keepLast ? found.slice(-limit) : found.slice(0, limit), dropped: keepLast ? Math.max(0, found.length - limit) : 0,
      next, looked: seen.length, bytes: seen.length, firstTimestamp: seen[0]?.timestamp, lastTimestamp: seen.at(-1)?.timestamp};
  }
  const scan = new Scan(logs.map((log, partition) => ({partition, from: 0, to: (log.at(-1)?.offset ?? -1) + 1})), newestFirst, read);
  const shown = [];
  while (!scan.isDone) await scan.more(50, () => !isStopped || below(4) > 0, (record) => shown.push(record));
  if (newestFirst) shown.reverse();
  logs.forEach((log, partition) =>
    assert.deepEqual(shown.filter((record) => record.partition === partition), log.filter((record) => record.matches), `seed ${seed}`));
  if (!isStopped) assert.ok(shown.every((record, index) => !index || shown[index - 1].timestamp <= record.timestamp), `seed ${seed}: by time`);
}

// Large records behind many small ones: a long span is left when no more may be read.
const scan = new Scan([{partition: 0, from: 0, to: 100000}], true, async ({from, to}) =>
  ({records: [], dropped: 0, looked: 1, ...(from < 70000 ? {next: from + 1, bytes: 1e6} : {next: to, bytes: 1})}));
await scan.more(50, () => scan.bytes < 100e6, () => {});
assert.ok(scan.bytes < 151e6, `${scan.bytes} bytes`);
