// The card about partition balancing: the operator's status if there is one, and otherwise the running reassignments.
import {h} from './dom.js';
import {byteRate, bytes, duration, number, time} from './format.js';
import {facts, meter, pill, topicLinks} from './parts.js';

const TONES = {Balanced: 'good', Rebalancing: 'busy', Reassigning: 'busy', Waiting: 'warn', Stalled: 'bad'};
const UNFINISHED = ['Waiting', 'Rebalancing', 'Stalled'];
// The rate is measured over this time. A throttle lets data through in bursts, so a shorter pause is no stall.
const WINDOW_MS = 60e3;

export class Balancing {
  #samples = [];
  #copiedBytes = 0;

  // Returns by how many bytes the copies have caught up in the recent samples, and in how much time.
  #measure(reassignments, atMs) {
    if (reassignments?.remainingBytes == null) {
      this.#samples = [];
      this.#copiedBytes = 0;
      return {gained: 0, spanMs: 0};
    }
    const {copies} = reassignments;
    const before = Object.entries(this.#samples.at(-1)?.copies ?? {});
    const gained = before.reduce((sum, [name, lag]) => sum + lag - (copies[name] ?? 0), 0);
    this.#samples.push({atMs, copies, gained});
    // The brokers no longer report a finished reassignment, but its bytes still count.
    this.#copiedBytes = Math.max(this.#copiedBytes + Math.max(gained, 0), (reassignments.bytes ?? 0) - reassignments.remainingBytes);
    while (this.#samples.length > 2 && atMs - this.#samples[1].atMs >= WINDOW_MS) this.#samples.shift();
    return {gained: this.#samples.slice(1).reduce((sum, sample) => sum + sample.gained, 0), spanMs: atMs - this.#samples[0].atMs};
  }

  // Returns the running reassignments in the form of a KafkaCluster's status.balancing.
  statusOf(reassignments, atMs) {
    const {gained, spanMs} = this.#measure(reassignments, atMs);
    if (!reassignments) return null;
    const {count: moves, remainingBytes, blocked} = reassignments;
    const message = blocked ?? (spanMs >= WINDOW_MS && gained <= 0 && remainingBytes > 0 &&
      'The new replicas have not caught up at all for a minute. Check that the replication throttle exceeds the rate at which producers write.');
    return {state: message ? 'Stalled' : 'Reassigning', message, runningMoves: moves, remainingMoves: moves, remainingBytes,
      copiedBytes: reassignments.bytes == null ? null : this.#copiedBytes,
      bytesPerSecond: spanMs > 0 ? Math.max(gained, 0) / spanMs * 1e3 : null,
      estimatedSeconds: !message && gained > 0 ? remainingBytes / gained * spanMs / 1e3 : null};
  }

  card({balancing, reassignments}) {
    const running = this.statusOf(reassignments, performance.now());
    const isOperators = UNFINISHED.includes(balancing?.state) || (!running && balancing?.notes?.length > 0);
    const status = isOperators ? balancing : running;
    if (!status) return null;
    const tone = TONES[status.state] ?? 'idle';
    const since = status.lastTransitionTime && `since ${time(Date.parse(status.lastTransitionTime))}`;
    const title = status.reason === 'ReplicationFactorChange' ? 'Replication factor change' : 'Balancing';
    return h('section.card.balancing',
      h('.row', h('h2', isOperators ? title : 'Partition reassignments'), pill(tone, status.state),
        isOperators && h('span.quiet', [status.mode && `mode ${status.mode}`, since].filter(Boolean).join(' · '))),
      reassignments && h('p', 'Reassigning ', topicLinks(reassignments.topics, reassignments.topicCount)),
      status.message && h(`p.notice.${tone}`, status.reason && `${status.reason}: `, status.message),
      status.remainingMoves > 0 && facts(['Moves left', number(status.remainingMoves)], ['Running', number(status.runningMoves ?? 0)],
        ['Copied', bytes(status.copiedBytes)], ['Left to copy', bytes(status.remainingBytes)],
        ['Rate', byteRate(status.bytesPerSecond)],
        ['Time left', duration(status.estimatedSeconds == null ? null : Math.ceil(status.estimatedSeconds) * 1e3)]),
      // Only the operator knows the total, which includes the moves that have not started.
      isOperators && status.copiedBytes != null && meter('Copied', status.copiedBytes, status.copiedBytes + status.remainingBytes),
      (status.notes ?? []).map((note) => h('p.quiet', note.message)));
  }
}
