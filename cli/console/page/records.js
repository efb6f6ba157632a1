// The record browser: from either end, an offset or a time; by key, field or text; and what arrives, as it arrives.
import {parameter, setParameters} from './address.js';
import {h, patch} from './dom.js';
import {bytes, count, number, time} from './format.js';
import {empty, pill} from './parts.js';
import {produceDialog} from './produce.js';
import {Scan} from './scan.js';
import {schemaName, showSchema, typeTag} from './schema.js';
import {glimpse, whole} from './value.js';

const ROWS_AT_ONCE = 50;
const ROWS_MAX = 1000;
// One press of a button looks no further than this.
const LOOKED_MAX = 500000;
const BYTES_MAX = 256 << 20;
// And one second of the live tail.
const TAIL_BYTES_MAX = 8e6;
// A search reads every new record, so it needs more.
const FOLLOW_BYTES_MAX = 64e6;
const FOLLOW_ROWS_MAX = 200;
const FILTERS = ['partition', 'key', 'field', 'text'];

// Returns the value of a datetime-local input.
const localTime = (date) => Number.isNaN(+date) ? '' : new Date(date - date.getTimezoneOffset() * 60e3).toISOString().slice(0, 19);

// Returns why a search may have missed records, or an empty text.
function doubtOf({unknown, scan, ahead}) {
  const undecoded = scan.undecoded + ahead.undecoded;
  return [undecoded > 0 && `${count(undecoded, 'record')} could not be decoded, and may match`,
    unknown.size > 0 && `${count(unknown.size, 'partition')} could not be read`,
    !ahead.isDone && `Live is behind${ahead.left ? ` by ${count(ahead.left, 'record')}` : ''}`].filter(Boolean).join(' · ');
}

function details(record, onschema) {
  const copy = (field) => field?.text && !field.cut && navigator.clipboard && h('button', {onclick: () => navigator.clipboard.writeText(field.text)}, 'Copy');
  const part = (title, field, ...content) => h('.part', h('.row', h('strong', title), field && h('span.quiet', bytes(field.size)),
    field?.decoded && [field.decoded.name && h('span.name', field.decoded.name), h('span.quiet', schemaName(field.decoded)),
      h('button', {onclick: () => onschema(field.decoded, field === record.key)}, 'Show schema')], copy(field?.decoded ?? field)), content);
  return [record.key && part('Key', record.key, whole(record.key)), part('Value', record.value, whole(record.value)),
    record.headerCount > 0 && part('Headers', null, record.headers.map((header) => h('.header', h('span.key', `${header.key}: `), whole(header.value))),
      record.headerCount > record.headers.length && h('p.quiet', `And ${number(record.headerCount - record.headers.length)} more.`))];
}

function row(record, onschema, onopen) {
  if (record.flaw) return h('p.notice.warn', `Cannot display partition ${record.partition}, offset ${record.offset}: ${record.flaw}`);
  const body = h('.opened');
  const ontoggle = async ({target}) => {
    const place = `${record.partition}:${record.offset}`;
    if (target.open || parameter('record') === place) setParameters({record: target.open && place});
    if (!target.open || body.hasChildNodes()) return;
    patch(body, details(record, onschema));
    const complete = await onopen(record);
    if (complete) body.replaceChildren(h('', details(complete, onschema)));
  };
  return h('details.record', {ontoggle}, h('summary', h('time', time(record.timestamp, true)),
    h('span.where', `${record.partition} · ${record.offset}`), h('span.key', glimpse(record.key)),
    h('span.value', record.transaction && pill(record.transaction === 'aborted' ? 'bad' : 'warn', record.transaction),
      record.value?.decoded && typeTag(record.value.decoded), glimpse(record.value))), body);
}

class Browser {
  topic = null;
  // The search that is shown: {scan, ahead, read, ends, partition, isStopped, isBusy}. Work for an earlier one finds itself replaced.
  // With a filter, `ahead` scans the records that have arrived since the search began.
  search = null;
  linked = h('.linked');
  list = h('.records');
  status = h('span.quiet');
  told = h('span', {role: 'status'});
  foot = h('');
  dialogs = h('');
  stop = h('button', {hidden: true, onclick: () => this.search.isStopped = true}, 'Stop');
  from = h('select', {onchange: () => this.chooseStart()},
    ['Newest', 'Oldest', 'Offset', 'Time'].map((name) => h('option', name)));
  offset = h('input', {type: 'number', min: 0, value: 0});
  time = h('input', {type: 'datetime-local', step: 1});
  partition = h('input', {type: 'number', min: 0, placeholder: 'all'});
  key = h('input', {placeholder: 'any'});
  field = h('input', {placeholder: 'address.city=Paris', spellcheck: 'false'});
  text = h('input', {type: 'search', placeholder: 'in key, value or headers'});
  live = h('input', {type: 'checkbox', checked: true});

  constructor(life, name) {
    Object.assign(this, {life, name});
    const onsubmit = (event) => {
      event.preventDefault();
      this.submit();
    };
    this.form = h('form.tools.query', {onsubmit}, h('label', 'From', this.from), h('label', {hidden: true}, 'Offset', this.offset),
      h('label', {hidden: true}, 'Time', this.time), h('label', 'Partition', this.partition), h('label', 'Key', this.key),
      h('label.grow', 'Field', this.field), h('label.grow', 'Text', this.text), h('button', 'Search'));
    for (const filter of FILTERS) this[filter].value = parameter(filter);
    this.from.value = parameter('from');
    this.from.value ||= 'Newest';
    this.offset.value = parameter('offset') || 0;
    this.time.value = localTime(new Date(parameter('time')));
    this.showStart();
  }

  showStart() {
    this.offset.parentNode.hidden = this.from.value !== 'Offset';
    this.time.parentNode.hidden = this.from.value !== 'Time';
    this.time.required = this.from.value === 'Time';
  }

  chooseStart() {
    this.showStart();
    if (this.form.checkValidity()) this.submit();
  }

  submit() {
    const from = this.from.value;
    setParameters({...Object.fromEntries(FILTERS.map((filter) => [filter, this[filter].value])), from: from !== 'Newest' && from,
      offset: from === 'Offset' && this.offset.value, time: from === 'Time' && new Date(this.time.value).toISOString()});
    this.beginAgain();
  }

  beginAgain() {
    setParameters({record: null});
    this.linked.replaceChildren();
    this.begin();
  }

  // The record that the address names is shown above the list, because the list may have moved on.
  async showLinked() {
    const [, partition, offset] = (parameter('record').match(/^(\d+):(\d+)$/) ?? []).map(Number);
    if (offset === undefined) return;
    const {search} = this;
    const shown = await this.readRecord(partition, offset).then((record) => record ? Object.assign(this.row(record), {open: true})
      : h('p.notice.warn', `Partition ${partition} has no record at offset ${offset}.`), (error) => h('p.notice.bad', error.message));
    if (search === this.search) this.linked.replaceChildren(shown);
  }

  async readRecord(partition, offset) {
    return (await this.life.ask('records', {topic: this.name, partition, from: offset, to: offset + 1, limit: 1, whole: true})).records[0];
  }

  onTopic(topic) {
    const before = this.topic;
    this.topic = topic;
    this.partition.max = topic.partitionCount - 1;
    if (!before) {
      this.begin();
      this.showLinked();
    } else if (topic.id !== before.id) {
      this.beginAgain();
      patch(this.told, 'The topic was recreated.');
    } else if (this.live.checked && this.search.scan?.newestFirst) {
      this.runLive(this.search);
    }
  }

  chosen({partition}) {
    return this.topic.partitions.filter((one) => partition === '' || one.partition === Number(partition));
  }

  begin() {
    if (!this.topic) return;
    const filter = {topic: this.name, key: this.key.value || null, field: this.field.value || null, text: this.text.value || null};
    const read = (range) => this.life.ask('records', {...filter, ...range});
    this.search = {partition: this.partition.value, isFiltered: Boolean(filter.key || filter.field || filter.text), read,
      ahead: new Scan([], false, read)};
    this.live.disabled = this.from.value !== 'Newest';
    this.list.replaceChildren();
    for (const element of [this.told, this.status, this.foot]) patch(element);
    this.run(this.search, async (search) => {
      const starts = this.from.value === 'Time' && (await this.life.ask('offsets', {topic: this.name, timestamp: +new Date(this.time.value)})).offsets;
      const startOf = (one) => starts ? starts[one.partition] ?? one.endOffset
        : Math.max(one.startOffset, this.from.value === 'Offset' ? Number(this.offset.value) : 0);
      const known = this.chosen(search).filter((one) => one.endOffset != null);
      search.unknown = new Set(this.chosen(search).filter((one) => one.endOffset == null).map((one) => one.partition));
      search.ends = new Map(known.map((one) => [one.partition, one.endOffset]));
      search.scan = new Scan(known.map((one) => ({partition: one.partition, from: startOf(one), to: one.endOffset})),
        this.from.value === 'Newest', search.read);
      await this.more(search);
    });
  }

  async run(search, work) {
    if (search.isBusy) return;
    Object.assign(search, {isBusy: true, isStopped: false});
    search.failure = await work(search).then(() => null, (error) => error);
    search.isBusy = false;
    if (search === this.search) this.stop.hidden = true;
    this.conclude(search);
  }

  // Live has its own failure, so that its success does not hide the failure of the search.
  async runLive(search) {
    // tail() may replace the scan, so it excludes other work. follow() can run beside it.
    const lock = search.isFiltered ? 'isFollowing' : 'isBusy';
    if (search[lock]) return;
    search[lock] = true;
    const online = this.chosen(search).filter((one) => one.endOffset != null);
    search.liveFailure = await (search.isFiltered ? this.follow(search) : this.tail(search)).then(() => null, (error) => error);
    search[lock] = false;
    // Live reads a partition from its start if the search could not.
    if (!search.liveFailure && this.live.checked) for (const one of online) search.unknown.delete(one.partition);
    this.conclude(search);
  }

  conclude(search) {
    if (search !== this.search) return;
    const failure = search.failure ?? search.liveFailure;
    if ([400, 403].includes(failure?.status)) this.live.checked = false;
    this.life.tell(this, failure);
    this.report(search);
  }

  async more(search) {
    const {scan} = search;
    const [looked, size] = [scan.looked + LOOKED_MAX, scan.bytes + BYTES_MAX];
    this.stop.hidden = !search.isFiltered;
    const mayRead = () => {
      if (search !== this.search) return false;
      this.report(search);
      return !search.isStopped && scan.looked < looked && scan.bytes < size;
    };
    await scan.more(ROWS_AT_ONCE, mayRead, (record) => search === this.search && this.list.append(this.row(record)));
    while (this.list.childElementCount > ROWS_MAX) {
      this.list.firstChild.remove();
      this.live.checked = false;
    }
  }

  // Scans every new record, oldest first. If they arrive too fast, it falls behind instead of skipping any.
  async follow(search) {
    const {ahead} = search;
    ahead.reachForward(this.chosen(search).filter((one) => one.endOffset != null)
      .map((one) => ({partition: one.partition, from: search.ends.get(one.partition) ?? one.startOffset, to: one.endOffset})));
    const size = ahead.bytes + FOLLOW_BYTES_MAX;
    await ahead.more(FOLLOW_ROWS_MAX, () => search === this.search && this.live.checked && ahead.bytes < size,
      (record) => search === this.search && this.list.prepend(this.freshRow(record)));
    if (search === this.search && this.live.checked && this.list.childElementCount > ROWS_MAX) this.begin();
  }

  freshRow(record) {
    const element = this.row(record);
    element.classList.add('fresh');
    return element;
  }

  async tail(search) {
    const grown = this.chosen(search).filter((one) => one.endOffset > (search.ends.get(one.partition) ?? one.startOffset));
    const scan = new Scan(grown.map((one) => ({partition: one.partition, to: one.endOffset,
      from: Math.max(one.startOffset, search.ends.get(one.partition) ?? 0)})), true, search.read);
    const rows = [];
    await scan.more(ROWS_AT_ONCE, () => search === this.search && scan.bytes < TAIL_BYTES_MAX, (record) => rows.push(this.freshRow(record)));
    if (search !== this.search || !this.live.checked) return;
    for (const one of grown) search.ends.set(one.partition, one.endOffset);
    // What is shown has no hole: when more came than fits, the list begins anew, and "Older" goes on from there.
    if (!scan.isDone || this.list.childElementCount + rows.length > ROWS_MAX) {
      this.list.replaceChildren();
      search.scan = scan.reachBack(this.chosen(search).filter((one) => one.endOffset != null)
        .map((one) => ({partition: one.partition, from: one.startOffset, to: search.ends.get(one.partition) ?? 0})));
    }
    this.list.prepend(...rows);
  }

  row(record) {
    const onschema = (decoded, isKey) => showSchema(this.dialogs, decoded,
      this.life.ask('record-schema', {topic: this.name, partition: record.partition, offset: record.offset, isKey}));
    return row(record, onschema, async ({partition, offset, isCut}) => {
      this.live.checked = false;
      return isCut && this.readRecord(partition, offset).catch((error) => this.life.tell(this, error));
    });
  }

  report(search) {
    const {scan, ahead} = search;
    if (!scan) return;
    const [shown, doubt] = [this.list.childElementCount, doubtOf(search)];
    patch(this.status, `${number(shown)} shown`,
      search.isFiltered && [` · scanned ${count(scan.looked + ahead.looked, 'record')} (${bytes(scan.bytes + ahead.bytes)})`,
        scan.left ? `, ${number(scan.left)} remaining` : !doubt && ', search complete'], doubt && ` · ${doubt}`);
    const next = search.failure ? 'Try again' : search.isFiltered ? 'Scan more' : scan.newestFirst ? 'Older records' : 'Newer records';
    const none = search.isFiltered ? 'No matching records.' : scan.newestFirst ? 'No records yet. They appear here as they arrive.' : 'No records at or after this position.';
    patch(this.foot, !scan.isDone ? h('.pager', h('button', {onclick: () => this.run(search, () => this.more(search))}, next))
      : !shown && !search.failure && empty(doubt ? `Nothing was found so far, but ${doubt}.` : none));
  }
}

export function records(life, session, name, onTopic) {
  const browser = new Browser(life, name);
  const {dialog, open} = produceDialog(life, name, (text) => patch(browser.told, text));
  const produce = h('button.primary', {hidden: true, onclick: open}, 'Produce');
  onTopic.push((topic) => {
    produce.hidden = !session.mayWrite || !topic.mayWrite;
    browser.onTopic(topic);
  });
  return [browser.form, h('.card.flush',
    h('.row.bar', h('label.check', browser.live, 'Live'), browser.status, browser.stop, browser.told, produce),
    h('.record.titles', {'aria-hidden': 'true'}, ['Time', 'Partition · offset', 'Key', 'Value'].map((title) => h('span', title))),
    browser.linked, browser.list, browser.foot, browser.dialogs), dialog];
}
