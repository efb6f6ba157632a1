// @ts-check
// Lists Kafka Connect's connectors, failed ones first. cli/console/connector_calls.cc builds the responses.
import {h, patch} from './dom.js';
import {bytes, count, time} from './format.js';
import {Listing, heading, pill, topicLink} from './parts.js';

/**
 * A connector has only a name if its topic was not read to its end. It has no state if only its tasks have reported.
 * Only a task has an id.
 * @typedef {{id?: number, state?: string, worker?: string, timeMs?: number, error?: string, rootCause?: string}} Status
 * @typedef {Status & {name: string, tasks?: Status[]}} Connector
 * @typedef {{topic: string, confirmed: boolean, problem?: string, connectors: Connector[]}} Cluster
 * @typedef {Connector & {topic: string, failures: Status[]}} Row
 * @typedef {(row: Row, status: Status) => void} ShowTrace
 */

const REFRESH_MS = 15000;
const FAILURES_SHOWN = 3;
const STATES = new Map([['FAILED', ['bad', 'Failed']], ['RUNNING', ['good', 'Running']], ['PAUSED', ['idle', 'Paused']],
  ['STOPPED', ['idle', 'Stopped']], ['RESTARTING', ['busy', 'Restarting']], ['UNASSIGNED', ['warn', 'Unassigned']]]);

/** @param {Status} status */
const labelOf = ({state = 'Unknown'}) => STATES.get(state)?.[1] ?? state;

/** @param {Status} status */
const subjectOf = ({id}) => id === undefined ? 'Connector' : `Task ${id}`;

/** @param {Row} row */
const rankOf = (row) => row.failures.length ? 0 : row.state ? 2 : 1;

/** A connector reports RUNNING even if all of its tasks have failed. @param {Row} row */
function stateCell(row) {
  if (row.failures.length && row.state !== 'FAILED') return [pill('bad', 'Task failed'), h('small', `Connector: ${labelOf(row)}`)];
  return pill(STATES.get(row.state ?? '')?.[0] ?? 'warn', labelOf(row));
}

/** @param {Row} row */
function tasksCell({tasks}) {
  if (!tasks) return '–';
  const labels = tasks.map(labelOf);
  const counts = [...new Set(labels)].sort().map((label) => h('', `${labels.filter((one) => one === label).length} ${label.toLowerCase()}`));
  return counts.length ? counts : 'None';
}

/** @param {Row} row */
function workersCell({worker, tasks = []}) {
  const others = new Set(tasks.map((task) => task.worker).filter((one) => one !== worker));
  return [h('span.name', worker ?? '–'), others.size > 0 && h('small', `Tasks on ${[...others].join(', ')}`)];
}

/** @param {Row} row @param {ShowTrace} showTrace */
function failuresOf(row, showTrace) {
  const all = row.failures.map((status) => h('.failure',
    h('small', `${subjectOf(status)} failed on ${status.worker} at ${time(status.timeMs)}`),
    status.error === undefined ? 'The worker reported no trace.' : [h('code', status.error),
      status.rootCause && h('code', h('strong', 'Root cause: '), status.rootCause),
      h('button', {onclick: () => showTrace(row, status)}, 'Show trace')]));
  const rest = all.slice(FAILURES_SHOWN);
  return [all.slice(0, FAILURES_SHOWN), rest.length > 0 && h('details.saved', h('summary', count(rest.length, 'more failed task')), rest)];
}

/** @param {ShowTrace} showTrace @returns {{title: string, kind?: string, cell: (row: Row) => unknown, sort?: (row: Row) => unknown}[]} */
const columnsOf = (showTrace) => [
  {title: 'Connector', cell: (row) => [h('span.name', row.name), h('small.narrow', row.topic), failuresOf(row, showTrace)], sort: (row) => row.name},
  {title: 'State', cell: stateCell, sort: (row) => `${rankOf(row)} ${row.state}`},
  {title: 'Tasks', kind: 'num wide', cell: tasksCell, sort: (row) => row.tasks?.length ?? -1},
  {title: 'Worker', kind: 'wide place', cell: workersCell, sort: (row) => row.worker ?? ''},
  {title: 'Connect cluster', kind: 'wide place', cell: (row) => topicLink(row.topic), sort: (row) => row.topic}];

/** @param {Cluster} cluster @returns {Row[]} */
const rowsOf = ({topic, connectors}) => connectors.map((connector) =>
  ({...connector, topic, failures: [connector, ...connector.tasks ?? []].filter((status) => status.state === 'FAILED')}));

/** @param {Row} row */
const textOf = (row) => [row.name, row.topic, ...[row, ...row.tasks ?? []].flatMap((one) => [labelOf(one), one.worker, one.error, one.rootCause])].join(' ');

/** @param {Cluster} cluster */
const noticeOf = ({topic, confirmed, problem}) => problem && h('p.notice.warn',
  confirmed ? ['The state of the connectors in ', topicLink(topic), ' is unknown, and some may be missing. ']
    : [topicLink(topic), ' may be a status topic, but was not read. '], problem);

/** @param {import('./api.js').Life} life */
export default function connectorsView(life) {
  const notices = h('.stack');
  const dialogs = h('');

  /** @type {ShowTrace} */
  async function showTrace(row, status) {
    const body = h('.stack', h('p.quiet', 'Loading …'));
    const dialog = /** @type {HTMLDialogElement} */ (h('dialog.trace', {'aria-label': 'Trace'}, h('.stack',
      h('h2.name', `${row.name}: ${subjectOf(status)}`), body, h('.pager', h('button', {onclick: () => dialog.close()}, 'Close')))));
    dialogs.replaceChildren(dialog);
    dialog.showModal();
    try {
      /** @type {{trace: string, size: number, cut: boolean}} */
      const {trace, size, cut} = await life.ask('connector-trace', {topic: row.topic, connector: row.name, task: status.id});
      patch(body, cut && h('p.notice', `Only the start of this trace of ${bytes(size)} is shown.`), h('pre', {tabindex: 0}, trace));
    } catch (error) {
      patch(body, h('p.notice.bad', /** @type {Error} */ (error).message));
    }
  }

  const listing = new Listing({what: 'connectors', columns: columnsOf(showTrace), text: textOf, tools: null,
    none: 'No connectors were found in the status topics that you may read.'});
  life.every(async () => {
    /** @type {{clusters: Cluster[], uncheckedTopics: number}} */
    const {clusters, uncheckedTopics} = await life.ask('connectors', {}).catch((error) => {
      // The previous states must not pass for current ones.
      listing.element.hidden = true;
      patch(notices);
      throw error;
    });
    patch(notices, clusters.map(noticeOf), uncheckedTopics > 0 &&
      h('p.notice.warn', `Too many topics are named like status topics. The console did not check ${count(uncheckedTopics, 'topic')}.`));
    listing.element.hidden = false;
    listing.set(clusters.flatMap(rowsOf).sort((a, b) => rankOf(a) - rankOf(b)),
      (uncheckedTopics > 0 || clusters.some(({problem}) => problem)) && 'None were found, but not every status topic could be read.');
  }, REFRESH_MS);
  return [heading('Connectors'),
    h('p.quiet', 'This is the state that the workers last reported to their status topic. If all workers are down, a connector can still show as running.'),
    notices, listing.element, dialogs];
}
