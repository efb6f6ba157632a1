// @ts-check
// Lists the cluster's backups and restores. operator/resources/backup/backup_rows.h describes the rows.
import {h, patch} from './dom.js';
import {bytes, count, duration, number, time} from './format.js';
import {Listing, facts, heading, pill, topicLinks} from './parts.js';

/**
 * @typedef {{name: string, state: string, reason?: string, timeMs?: number, notes?: string[], hasHiddenNotes?: boolean}} Row
 * @typedef {Row & {sizeBytes?: number, uploadedBytes?: number, topics?: number, groups?: number, pinned?: boolean,
 *   verification?: string}} Backup
 * @typedef {Row & {backup: string, endMs?: number, wholeCluster?: boolean, topics?: string[]}} Restore
 * @typedef {{authorized: boolean, source?: string, hasStorage?: boolean, location?: string, schedule?: string, timeZone?: string,
 *   nextMs?: number, backups?: Backup[], backupCount?: number, restores?: Restore[], restoreCount?: number, hiddenRestores?: number,
 *   problems?: string[]}} Summary
 */

const REFRESH_MS = 5000;
const TOPICS_SHOWN = 5;
const TONES = new Map([['Completed', 'good'], ['Passed', 'good'], ['Running', 'busy'], ['Failed', 'bad'], ['Unreadable', 'bad'],
  ['Verification failed', 'bad']]);
const RESOURCES_ONLY = 'Backups without a KafkaBackup are not listed. To list the bucket, run "penstock backup list".';
const SOURCES = new Map([
  ['Operator', `The operator reports these resources, which can take a few minutes. ${RESOURCES_ONLY}`],
  ['Resources', RESOURCES_ONLY],
  ['Broker', 'The lists are refreshed every 30 seconds or less often. Restores and verifications are the recent jobs of one broker.']]);

/** @param {string} state */
const statePill = (state) => pill(TONES.get(state) ?? 'idle', state);

/** @param {Backup} row */
const stateOf = (row) => row.verification === 'Failed' ? 'Verification failed' : row.state;

/** @param {Row} row */
const stateCell = (row) => [statePill(stateOf(row)), row.reason !== row.state && row.reason && h('small', row.reason)];

/** @param {Row} row */
const notesOf = (row) => [row.notes?.map((note) => h('small', note)),
  row.hasHiddenNotes && h('small', 'Details require the Alter permission on the cluster.')];

/** @param {Restore} restore */
const scopeOf = ({wholeCluster, topics = []}) => wholeCluster ? 'Whole cluster' : topicLinks(topics.slice(0, TOPICS_SHOWN), topics.length);

/**
 * @template T
 * @typedef {{title: string, kind?: string, cell: (row: T) => unknown, sort?: (row: T) => unknown}} Column
 */

/** @type {Column<Backup>[]} */
const BACKUP_COLUMNS = [
  {title: 'Backup', cell: (row) => [h('span.name', row.name), row.pinned && [' ', pill('idle', 'Pinned')], notesOf(row)], sort: (row) => row.name},
  {title: 'State', cell: stateCell, sort: stateOf},
  {title: 'Time', cell: (row) => time(row.timeMs), sort: (row) => row.timeMs ?? 0},
  {title: 'Verification', kind: 'wide', cell: (row) => row.verification ? statePill(row.verification) : '–'},
  {title: 'Topics', kind: 'num wide', cell: (row) => number(row.topics)},
  {title: 'Groups', kind: 'num wide', cell: (row) => number(row.groups)},
  {title: 'Size', kind: 'num wide', cell: (row) => bytes(row.sizeBytes), sort: (row) => row.sizeBytes ?? -1},
  {title: 'Uploaded', kind: 'num wide', cell: (row) => bytes(row.uploadedBytes), sort: (row) => row.uploadedBytes ?? -1}];

/** @type {Column<Restore>[]} */
const RESTORE_COLUMNS = [
  {title: 'Restore', cell: (row) => [h('span.name', row.name), h('small', `From backup ${row.backup}`), notesOf(row)], sort: (row) => row.name},
  {title: 'State', cell: stateCell, sort: (row) => row.state},
  {title: 'Topics', cell: scopeOf},
  {title: 'Started', kind: 'wide', cell: (row) => time(row.timeMs), sort: (row) => row.timeMs ?? 0},
  {title: 'Took', kind: 'num wide', cell: ({timeMs, endMs}) => duration(timeMs && endMs ? endMs - timeMs : null)}];

/** @param {Summary} summary */
function noticesOf(summary) {
  const {backups = [], backupCount = 0, restores = [], restoreCount = 0, hiddenRestores = 0, problems = []} = summary;
  if (!summary.authorized) return h('p.notice', 'Viewing backups and restores requires the Describe permission on the cluster.');
  if (summary.source === 'None') {
    return h('p.notice', 'This console has no source for backups. On Kubernetes, set spec.objectStorage. Elsewhere, start the console ' +
      'with --status-kubeconfig or --admin-url.');
  }
  /** @type {(listed: number, all: number, what: string) => unknown} */
  const limit = (listed, all, what) => all > listed && h('p.notice', `Only the newest ${number(listed)} of ${number(all)} ${what} are listed.`);
  return [!summary.hasStorage && h('p.notice.warn', 'This cluster has no object storage, so it cannot be backed up.'),
    problems.map((problem) => h('p.notice.bad', problem)),
    limit(backups.length, backupCount, 'backups'), limit(restores.length + hiddenRestores, restoreCount, 'restores'),
    hiddenRestores > 0 && h('p.notice', `You are not authorized to describe the topics of ${count(hiddenRestores, 'restore')}, or they do not exist.`)];
}

/** @param {Summary} summary */
function factsOf({backups = [], schedule, timeZone, nextMs, location, source = ''}) {
  const last = backups.find((backup) => stateOf(backup) === 'Completed');
  const scheduled = [['Schedule', schedule ? [schedule, ' ', h('small', timeZone || 'UTC')] : 'None'], ['Next backup', time(nextMs)]];
  return [facts(['Last completed backup', time(last?.timeMs)], ['Its size', bytes(last?.sizeBytes)], ...source === 'Broker' ? [] : scheduled),
    h('p.quiet', location && ['Backups are stored in ', h('code', location), '. '], SOURCES.get(source))];
}

/** @param {import('./api.js').Life} life */
export default function backupsView(life) {
  const [notices, top] = [h('.stack', h('p.quiet', 'Loading …')), h('.stack')];
  const backups = new Listing({what: 'backups', columns: BACKUP_COLUMNS, none: 'No backups are listed.', tools: null,
    text: (/** @type {Backup} */ row) => `${row.name} ${stateOf(row)}`});
  const restores = new Listing({what: 'restores', columns: RESTORE_COLUMNS, none: 'No restores are listed.', tools: null,
    text: (/** @type {Restore} */ row) => `${row.name} ${row.state} ${row.backup} ${row.topics?.join(' ') ?? ''}`});
  const content = h('.stack', {hidden: true}, top, backups.element, h('h2', 'Restores'), restores.element);
  life.every(async () => {
    /** @type {Summary} */
    const summary = await life.ask('backups', {}).catch((error) => {
      if (content.hidden) patch(notices);
      throw error;
    });
    patch(notices, noticesOf(summary));
    content.hidden = !summary.hasStorage && !summary.backups?.length && !summary.restores?.length;
    patch(top, factsOf(summary));
    const unknown = summary.problems?.length ? 'Unknown, because the list could not be read completely.' : null;
    backups.set(summary.backups ?? [], unknown);
    restores.set(summary.restores ?? [], unknown);
  }, REFRESH_MS);
  return [heading('Backups'), notices, content];
}
