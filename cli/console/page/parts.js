// What several views are made of.
import {parameter, setParameters} from './address.js';
import {h, href, patch} from './dom.js';
import {number, time} from './format.js';

const STATES = {
  'healthy': ['good', 'Healthy'], 'moving': ['busy', 'Reassigning'], 'unknown': ['idle', 'Unknown'],
  'under-replicated': ['warn', 'Under-replicated'],
  'under-min-isr': ['bad', 'Below min ISR'], 'offline': ['bad', 'Offline'],
  'Stable': ['good', 'Stable'], 'PreparingRebalance': ['busy', 'Rebalancing'], 'CompletingRebalance': ['busy', 'Rebalancing'],
  'Reconciling': ['busy', 'Reconciling'], 'Ongoing': ['busy', 'Ongoing'], 'Assigning': ['busy', 'Assigning'], 'NotReady': ['warn', 'Not ready'],
};
const ROWS_OF_PAGE = 50;

export const pill = (tone, text) => h(`span.pill.${tone}`, text);
export const state = (name) => pill(...(Object.hasOwn(STATES, name) ? STATES[name] : ['idle', name]));
export const severity = (health) => Object.keys(STATES).indexOf(health);
export const isDown = (broker) => broker.fenced || broker.answers === false;
export const brokerState = (broker) =>
  broker.fenced ? pill('bad', 'Down') : broker.answers === false ? pill('bad', 'Not responding') : pill('good', 'Up');
export const topicLink = (name) => h('a.name', {href: href('topics', name)}, name);
export const groupLink = (id) => h('a.name', {href: href('groups', id)}, id || '(no name)');
export const empty = (...text) => h('p.empty', text);
export const card = (title, ...content) => h('section.card', h('h2', title), content);
export const meter = (label, part, whole) => h('progress', {'aria-label': label, value: part, max: whole || 1});

export function heading(title, parent, ...beside) {
  return h('.heading', h('', parent && h('a.crumb', {href: href(parent.toLowerCase())}, parent), h('h1.name', title)), beside);
}

export function tabs(base, current, names) {
  return h('nav.tabs', {'aria-label': 'Sections'}, names.map((name) => h('a',
    {href: href(...base, name.toLowerCase()), 'aria-current': name.toLowerCase() === current && 'page'}, name)));
}

// facts(['Brokers', 3], ...)
export const facts = (...pairs) => h('dl.facts', pairs.map(([name, value]) => h('', h('dt', name), h('dd', value))));

// What could not be found out. A right that is lacking is no fault, so it is said quietly.
export function gaps(list) {
  const subject = (gap) => gap.what === 'moves' ? 'partition reassignments' : gap.what;
  const text = (gap) => `${subject(gap)}${gap.broker == null ? '' : ` of broker ${gap.broker}`}`;
  const denied = new Set(list.filter((gap) => gap.code === 'permission_denied').map(subject));
  return [list.filter((gap) => gap.code !== 'permission_denied').map((gap) => h('p.notice.warn', `Could not read ${text(gap)}: ${gap.why}`)),
    denied.size > 0 && h('p.quiet', `You are not authorized to view: ${[...denied].join(', ')}.`)];
}

// Links the first topics of a list that has `total` entries.
export const topicLinks = (names, total = names.length) => [names.map((name, index) => [index > 0 && ', ', topicLink(name)]),
  total > names.length && ` and ${number(total - names.length)} more`];

export const events = (list) => h('ol.events', list.map((event) =>
  h(`li.${event.tone}`, h('time', time(event.atMs)), h('span', event.text))));

// A column is {title, cell(row), sort(row), kind}. Kinds: 'num' stands to the right, 'wide' is left out on a phone.
export function table(columns, rows, title = (column) => column.title, sorted = () => null) {
  const tag = (name, column) => [name, ...(column.kind?.split(' ') ?? [])].join('.');
  return h('table',
    h('thead', h('tr', columns.map((column) => h(tag('th', column), {scope: 'col', 'aria-sort': sorted(column)}, title(column))))),
    h('tbody', rows.map((row) => h('tr', columns.map((column) => h(tag('td', column), column.cell(row)))))));
}

// A table of any length: filtered, sorted, and only one page of it in the document. The address holds the filter and the order.
export class Listing {
  #rows = null;
  #unknown = null;
  #page = 0;
  #order;  // This is the title of a column, with a leading minus for a descending order.
  #body = h('.card.flush', empty('Loading …'));
  shown = [];

  // `text(row)` is what the filter looks in; `onpage` is told when other rows have come into sight.
  constructor({columns, what, text, none, tools, keep = () => true, onpage = () => {}}) {
    Object.assign(this, {columns, what, text, none, keep, onpage});
    this.#order = parameter(`${what}.sort`);
    this.filter = text && h('input', {type: 'search', placeholder: `Filter ${what}`, 'aria-label': `Filter ${what}`,
      'aria-keyshortcuts': '/', value: parameter(`${what}.filter`), oninput: () => this.#rearrange()});
    this.element = h('.stack', text && h('.tools', this.filter, tools), this.#body);
  }

  // If rows may be missing, `unknown` says why. It replaces the statement that there are none.
  set(rows, unknown = null) {
    this.#rows = rows;
    this.#unknown = unknown;
    this.draw();
  }

  turnTo(page) {
    this.#page = page;
    this.draw();
    this.onpage();
  }

  #rearrange() {
    setParameters({[`${this.what}.filter`]: this.filter?.value, [`${this.what}.sort`]: this.#order});
    this.turnTo(0);
  }

  // Returns 1 or -1 for the column that the rows are sorted by, and otherwise 0.
  #signOf({title, sort}) {
    return sort ? (this.#order === title) - (this.#order === `-${title}`) : 0;
  }

  #sortBy(column) {
    const isDescending = this.#signOf(column) ? this.#signOf(column) > 0 : column.kind?.includes('num');
    this.#order = (isDescending ? '-' : '') + column.title;
    this.#rearrange();
  }

  #matching() {
    const words = this.filter?.value.toLowerCase().split(' ').filter(Boolean) ?? [];
    const rows = this.#rows.filter((row) => this.keep(row) && words.every((word) => this.text(row).toLowerCase().includes(word)));
    const column = this.columns.find((one) => this.#signOf(one));
    if (!column) return rows;
    const [sort, sign] = [column.sort, this.#signOf(column)];
    return rows.sort((a, b) => sign * ((sort(a) > sort(b)) - (sort(a) < sort(b))));
  }

  draw() {
    if (!this.#rows) return;
    const rows = this.#matching();
    const last = Math.max(0, Math.ceil(rows.length / ROWS_OF_PAGE) - 1);
    const page = this.#page = Math.min(this.#page, last);
    const first = page * ROWS_OF_PAGE;
    this.shown = rows.slice(first, first + ROWS_OF_PAGE);
    if (!rows.length) return patch(this.#body, empty(this.#unknown || (this.filter?.value ? `No ${this.what} match.` : this.none)));
    const title = (column) => column.sort ? h('button', {onclick: () => this.#sortBy(column)}, column.title) : column.title;
    const sorted = (column) => this.#signOf(column) !== 0 && (this.#signOf(column) > 0 ? 'ascending' : 'descending');
    patch(this.#body, table(this.columns, this.shown, title, sorted), last > 0 && h('.pager',
      h('span.quiet', `${number(first + 1)}–${number(first + this.shown.length)} of ${number(rows.length)}`),
      h('button', {disabled: page === 0, onclick: () => this.turnTo(page - 1)}, 'Previous'),
      h('button', {disabled: page === last, onclick: () => this.turnTo(page + 1)}, 'Next')));
  }
}
