// @ts-check
// Resets a group's offsets: a form, a preview, and the result with the offsets that undo it.
import {ask, isResponseLost} from './api.js';
import {h, patch} from './dom.js';
import {count, number, time as timeText} from './format.js';
import {Listing, groupLink, heading, pill, topicLink} from './parts.js';
import {zoneName} from './zone.js';

/**
 * @typedef {{topic: string, partition: number, from: number | null, to: number | null, start: number | null, note?: string, outcome?: string}} Row
 * @typedef {{partitions: Row[], plan: string, previous: string}} Preview
 * @typedef {{partitions: Row[], error: string | null, undo: string, at: Date}} Outcome
 */

const TARGETS = [['earliest', 'Earliest'], ['latest', 'Latest'], ['time', 'Time'], ['offset', 'Offset'], ['shift', 'Shift by'], ['csv', 'Saved offsets']];

/**
 * Holds each session's resets that can be undone, newest first. They outlast their view, but not the login.
 * @type {WeakMap<object, {id: string, outcome: Outcome}[]>}
 */
const undoable = new WeakMap();

/**
 * Returns how many records the group skips, which is negative if it consumes them again. Without a committed offset this is an upper bound,
 * because the consumers' auto.offset.reset decides where they would have started.
 * @param {Row} row
 */
const stepOf = ({from, to, start}) => to == null ? 0 : to - (from ?? start ?? to);

/** @param {Row} row */
function effectOf(row) {
  if (row.to == null) return pill('warn', 'Left out');
  if (row.outcome && row.outcome !== 'Reset') return pill(row.outcome === 'Failed' ? 'bad' : 'warn', row.outcome);
  const step = stepOf(row);
  if (row.from == null) return `${step > 0 ? `Skips up to ${count(step, 'record')}. ` : ''}Sets the first offset, which an undo keeps`;
  return step === 0 ? 'No change' : step > 0 ? `Skips ${count(step, 'record')}` : `Repeats ${count(-step, 'record')}`;
}

/** @type {{title: string, kind?: string, cell: (row: Row) => unknown}[]} */
const COLUMNS = [
  {title: 'Partition', cell: (row) => [topicLink(row.topic), ` ${row.partition}`]},
  {title: 'Previous', kind: 'num', cell: (row) => number(row.from)},
  {title: 'New', kind: 'num', cell: (row) => number(row.to)},
  {title: 'Effect', cell: (row) => [effectOf(row), row.note && h('small', row.note)]}];

/** Lists the partitions that need attention first. @param {Row[]} rows */
function partitionTable(rows) {
  const isFine = (/** @type {Row} */ row) => Number(row.to != null && (row.outcome ?? 'Reset') === 'Reset');
  const listing = new Listing({what: 'partitions', columns: COLUMNS, none: '', text: null, tools: null});
  listing.set([...rows].sort((a, b) => isFine(a) - isFine(b)));
  return listing.element;
}

/** The file is named after the group and the time in UTC. @param {string} csv @param {string} id @param {Date} at */
const savedOffsets = (csv, id, at) => csv && h('details.saved', h('summary', 'Previous offsets as CSV'),
  h('p.quiet', 'To restore them later, paste them under "Saved offsets", or pass the file to kafka-consumer-groups.sh --reset-offsets --from-file. ',
    h('a', {href: `data:text/csv;charset=utf-8,${encodeURIComponent(csv)}`,
      download: `${id}-offsets-${at.toISOString().replace(/[-:]|\.\d+/g, '')}.csv`}, 'Download')),
  h('pre', {tabindex: 0}, csv));

class ResetView {
  target = h('select', {onchange: () => this.showFields()}, TARGETS.map(([value, name]) => h('option', {value}, name)));
  topic = h('input', {placeholder: 'all, or orders, or orders:0,1', autocapitalize: 'none'});
  /** @type {Record<string, HTMLInputElement>} */
  fields = {time: h('input', {type: 'datetime-local', step: 1}), offset: h('input', {type: 'number', min: 0}),
    shift: h('input', {type: 'number', placeholder: '-100'}),
    csv: h('textarea', {rows: 4, spellcheck: 'false', placeholder: 'topic,partition,offset'})};
  refusal = h('', {role: 'alert'});
  previewed = h('.stack');
  applied = h('.stack');
  // A response is dropped if the form has changed since its request.
  edits = 0;

  /**
   * @param {import('./api.js').Life} life
   * @param {object} session
   * @param {string} id
   */
  constructor(life, session, id) {
    this.life = life;
    this.session = session;
    this.id = id;
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.preview(this.request());
    };
    const {time, offset, shift, csv} = this.fields;
    this.controls = h('fieldset.tools.query', h('label', 'Reset to', this.target), h('label', `Time in ${zoneName().replace(/ .*/, '')}`, time),
      h('label', 'Offset', offset), h('label', 'Records', shift), h('label.grow', 'Offsets as CSV', csv), h('label.grow', 'Topic', this.topic),
      h('button', 'Preview'));
    this.form = h('form', {onsubmit, oninput: () => this.dropPreview()}, this.controls);
    this.showFields();
    this.showOutcomes();
  }

  showFields() {
    for (const [name, field] of Object.entries(this.fields)) {
      field.disabled = name !== this.target.value;
      field.required = !field.disabled;
      /** @type {HTMLElement} */ (field.parentElement).hidden = field.disabled;
    }
    this.topic.parentElement.hidden = this.target.value === 'csv';
  }

  request() {
    const {time, offset, shift, csv} = this.fields;
    const to = this.target.value;
    const value = {time: +new Date(time.value), offset: Number(offset.value), shift: Number(shift.value), csv: csv.value}[String(to)];
    return {to, [to]: value, topic: this.topic.value.trim() || undefined};
  }

  dropPreview() {
    this.previewed.replaceChildren();
    patch(this.refusal);
    return ++this.edits;
  }

  /** @param {string} message */
  refuse(message) {
    patch(this.refusal, h('p.notice.bad', message));
    this.refusal.scrollIntoView({block: 'center'});
  }

  /** @param {object} request */
  async preview(request) {
    const edits = this.dropPreview();
    try {
      const preview = await this.life.ask('reset-preview', {id: this.id, ...request});
      if (edits === this.edits) this.showPreview(preview);
    } catch (error) {
      if (edits === this.edits) this.refuse(/** @type {Error} */ (error).message);
    }
  }

  /** @param {Preview} preview */
  showPreview(preview) {
    const planned = preview.partitions.filter((row) => row.to != null);
    const leftOut = preview.partitions.length - planned.length;
    const firsts = planned.filter((row) => row.from == null).length;
    const isUpperBound = planned.some((row) => row.from == null && stepOf(row) > 0);
    const total = (/** @type {number} */ sign) => planned.reduce((sum, row) => sum + Math.max(0, sign * stepOf(row)), 0);
    const apply = h('button.primary', {disabled: !planned.length, onclick: () => this.apply(preview, apply)}, `Reset ${count(planned.length, 'partition')}`);
    patch(this.previewed, h('h2', 'Preview'),
      h(total(1) > 0 ? 'p.notice.warn' : 'p.notice', {role: 'status'},
        `The group will skip ${isUpperBound ? 'up to ' : ''}${count(total(1), 'record')} and consume ${count(total(-1), 'record')} again. `,
        firsts > 0 && `It also gets its first offset in ${count(firsts, 'partition')}. `, 'Nothing has changed yet.'),
      leftOut > 0 && h('p.notice.warn', `The reset leaves out ${count(leftOut, 'partition')}.`),
      partitionTable(preview.partitions), savedOffsets(preview.previous, this.id, new Date()), h('.row', apply));
    this.previewed.firstElementChild?.scrollIntoView({block: 'nearest'});
  }

  /**
   * @param {Preview} preview
   * @param {HTMLButtonElement} button
   */
  async apply({plan, previous, partitions}, button) {
    button.disabled = this.controls.disabled = true;
    try {
      // Leaving the view must not cancel this call, because its response has the undo.
      /** @type {Outcome} */
      const outcome = {...await ask('reset', {id: this.id, plan, previous}), at: new Date()};
      outcome.partitions.push(...partitions.filter((row) => row.to == null));
      if (outcome.undo) undoable.set(this.session, [{id: this.id, outcome}, ...undoable.get(this.session) ?? []]);
      this.dropPreview();
      this.showOutcomes(outcome);
      this.applied.firstElementChild?.scrollIntoView({block: 'center'});
    } catch (error) {
      // The preview stays, because without a response it has the only copy of the previous offsets.
      const {message, status} = /** @type {Error & {status?: number}} */ (error);
      this.refuse(isResponseLost({status}) ? `${message} The offsets may have been reset. Save the previous offsets, and check the group.` : message);
    }
    this.controls.disabled = false;
  }

  /** @param {Outcome} [latest] */
  showOutcomes(latest) {
    const earlier = (undoable.get(this.session) ?? []).filter(({id, outcome}) => id === this.id && outcome !== latest);
    patch(this.applied);
    patch(this.applied, latest && this.outcomeSection('Result', latest),
      earlier.map(({outcome}) => this.outcomeSection(`Your reset at ${timeText(+outcome.at)}`, outcome)));
  }

  /**
   * @param {string} title
   * @param {Outcome} outcome
   */
  outcomeSection(title, {partitions, error, undo, at}) {
    const done = partitions.filter((row) => row.outcome === 'Reset').length;
    return [h('h2', title),
      h(done === partitions.length ? 'p.notice.good' : error ? 'p.notice.bad' : 'p.notice.warn', {role: 'status'},
        `Reset ${number(done)} of ${count(partitions.length, 'partition')}. `, error),
      partitionTable(partitions), savedOffsets(undo, this.id, at),
      undo && h('.row', h('button', {onclick: () => this.preview({to: 'csv', csv: undo})}, 'Preview an undo'))];
  }
}

/**
 * @param {import('./api.js').Life} life
 * @param {{mayWrite: boolean}} session
 * @param {string} id
 */
export function resetView(life, session, id) {
  const title = heading('Reset offsets', 'Groups', groupLink(id));
  if (!session.mayWrite) return [title, h('p.notice', 'This console is read-only, so it cannot reset offsets.')];
  const view = new ResetView(life, session, id);
  return [title, h('p.quiet', 'Stop the group\'s consumers first. You need the Read permission on the group and on its topics.'),
    view.form, view.refusal, view.previewed, view.applied];
}
