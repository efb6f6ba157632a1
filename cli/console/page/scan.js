// Reads several partitions as one list by time, from either end, in the order of offsets within each.
//
// The console's process keeps nothing of a search: each `read` is one bounded step, so a search stops with its page.
// Knows no document; `read({partition, from, to, limit, keepLast})` is the call "records".

const SPAN_MAX = 20000;
const SPAN_BYTES = 4e6;
const READS_AT_ONCE = 4;

export class Scan {
  looked = 0;
  bytes = 0;
  undecoded = 0;

  // `ranges`: {partition, from, to}, `to` not included.
  constructor(ranges, newestFirst, read) {
    Object.assign(this, {newestFirst, read});
    this.limit = Math.max(5, Math.min(50, Math.ceil(200 / ranges.length)));
    this.lanes = ranges.map((range) => this.#lane(range));
  }

  // `edge` is the time of the last record that was looked at; `queue` what was found and is not handed out yet.
  #lane(range) {
    return {...range, edge: null, span: this.limit, queue: []};
  }

  get isDone() {
    return this.lanes.every((lane) => lane.from >= lane.to && !lane.queue.length);
  }

  // Offsets that have not been looked at.
  get left() {
    return this.lanes.reduce((sum, lane) => sum + Math.max(0, lane.to - lane.from), 0);
  }

  // A scan from the newest goes on, behind what it has, to the beginning of these ranges; also of other partitions.
  reachBack(ranges) {
    const own = new Map(this.lanes.map((lane) => [lane.partition, lane]));
    this.lanes = ranges.map((range) => ({...this.#lane(range), ...own.get(range.partition), from: range.from}));
    return this;
  }

  // A scan from the oldest goes on to the end of these ranges, and starts on the partitions that are new to it.
  reachForward(ranges) {
    const own = new Map(this.lanes.map((lane) => [lane.partition, lane]));
    for (const range of ranges) own.set(range.partition, {...this.#lane(range), ...own.get(range.partition), to: range.to});
    this.lanes = [...own.values()];
  }

  // Hands `take` the next `wanted` records. Once `mayRead()` says no, it hands out only what it has found already.
  async more(wanted, mayRead, take) {
    const unread = this.lanes.filter((lane) => lane.edge == null && lane.from < lane.to);
    await Promise.all(Array.from({length: READS_AT_ONCE}, async () => {
      while (unread.length && mayRead()) await this.#step(unread.pop(), mayRead);
    }));
    while (wanted > 0) {
      const lane = this.#next(mayRead());
      if (!lane) return;
      if (!lane.queue.length) {
        await this.#step(lane, mayRead);
      } else {
        take(lane.queue.shift());
        --wanted;
      }
    }
  }

  // The lane whose next record, found or not, may come first.
  #next(mayRead) {
    const sign = this.newestFirst ? -1 : 1;
    const rank = (lane) => sign * (lane.queue[0]?.timestamp ?? lane.edge ?? -sign * Infinity);
    return this.lanes.filter((lane) => lane.queue.length || (mayRead && lane.from < lane.to))
      .reduce((best, lane) => !best || rank(lane) < rank(best) ? lane : best, null);
  }

  async #read(lane, from) {
    const step = await this.read({partition: lane.partition, from, to: lane.to, limit: this.limit, keepLast: this.newestFirst});
    this.looked += step.looked;
    this.bytes += step.bytes;
    this.undecoded += step.undecoded ?? 0;
    return step;
  }

  async #step(lane, mayRead) {
    if (this.newestFirst) return this.#stepBack(lane, mayRead);
    const step = await this.#read(lane, lane.from);
    lane.queue.push(...step.records);
    Object.assign(lane, {from: step.next, edge: step.lastTimestamp ?? lane.edge});
  }

  // A log is only read forwards: so a span before the edge is, and its last records are kept.
  async #stepBack(lane, mayRead) {
    const from = Math.max(lane.from, lane.to - lane.span);
    let [found, isCut, edge, size] = [[], false, null, 0];
    for (let at = from; at < lane.to;) {
      // Half a span is of no use: it is read again later, in smaller ones.
      if (at > from && lane.span > this.limit && !mayRead()) {
        lane.span = this.limit;
        return;
      }
      const step = await this.#read(lane, at);
      isCut ||= step.dropped > 0 || found.length + step.records.length > this.limit;
      found = [...found, ...step.records].slice(-this.limit);
      edge ??= step.firstTimestamp;
      size += step.bytes;
      at = step.next;
    }
    if (isCut || size > SPAN_BYTES) lane.span = Math.max(this.limit, lane.span >> 1);
    else if (found.length < this.limit) lane.span = Math.min(SPAN_MAX, lane.span * 4);
    Object.assign(lane, isCut ? {to: found[0].offset, edge: found[0].timestamp} : {to: from, edge: edge ?? lane.edge});
    lane.queue.push(...found.reverse());
  }
}
