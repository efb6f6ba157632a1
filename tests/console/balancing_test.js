// page/balancing.js estimates the remaining time of reassignments, and detects stalls, from successive samples.
import assert from 'node:assert/strict';
import {Balancing} from '../../cli/console/page/balancing.js';

const running = (copies) => ({count: Object.keys(copies).length, copies, blocked: null,
  remainingBytes: Object.values(copies).reduce((sum, lag) => sum + lag, 0)});

const steady = new Balancing();
assert.equal(steady.statusOf(running({a: 1000}), 0).estimatedSeconds, null);
assert.equal(steady.statusOf(running({a: 800}), 2000).estimatedSeconds, 8);
// A copy that has finished counts as progress, and one that has just started does not undo it.
assert.equal(steady.statusOf(running({b: 5000}), 10000).estimatedSeconds, 50);
assert.equal(steady.statusOf(undefined, 12000), null);

const measured = new Balancing();
assert.equal(measured.statusOf(running({a: 1000}), 0).bytesPerSecond, null);
const {copiedBytes, bytesPerSecond} = measured.statusOf({...running({a: 800}), bytes: 1500}, 2000);
assert.deepEqual([copiedBytes, bytesPerSecond], [700, 100]);
// The bytes of a finished reassignment still count when the next one starts.
assert.equal(measured.statusOf({...running({b: 1500}), bytes: 1500}, 4000).copiedBytes, 1500);

const outpaced = new Balancing();
for (let second = 0; second <= 80; second += 2) {
  assert.equal(outpaced.statusOf(running({a: 1000 + second}), second * 1e3).state, second < 60 ? 'Reassigning' : 'Stalled');
}
assert.equal(outpaced.statusOf(running({a: 500}), 82e3).state, 'Reassigning');
