// How the cluster is, in one sentence; then what is wrong, what flows, and who is behind.
import {Balancing} from './balancing.js';
import {accountsCard} from './accounts.js';
import {h, href, patch} from './dom.js';
import {byteRate, compact, duration, lagText, number, rate} from './format.js';
import {mirrorsCard} from './mirrors.js';
import {card, empty, events, facts, gaps, groupLink, heading, isDown, pill, state, table, topicLink} from './parts.js';
import {Plot} from './plot.js';
import {storageCard} from './storage.js';

const SHOWN_MAX = 6;
const SEVERITIES = {critical: ['bad', 'Critical'], warning: ['warn', 'Warning'], note: ['idle', 'Note']};

const TONES = {healthy: 'good', unknown: 'idle', warning: 'warn', critical: 'bad'};

function verdict({verdict: {level, statements}}) {
  const tone = level === 'healthy' && statements.length ? 'busy' : TONES[level];
  const rest = tone === 'good' ? ['Every partition that you can access has a leader and is fully replicated'] : statements.slice(1);
  return h(`.verdict.${tone}`, h('strong', statements[0] ?? 'All brokers are up and in sync'),
    h('p', rest.map((statement) => `${statement}. `), tone !== 'good' && h('a', {href: href('brokers')}, 'View brokers')));
}

function summary(cluster) {
  const up = cluster.brokers.filter((broker) => !isDown(broker)).length;
  return [verdict(cluster), facts(['Brokers up', `${up} of ${cluster.brokers.length}`], ['Topics', number(cluster.topicCount)],
    ['Partitions', number(cluster.partitionCount)], ['Controller', cluster.quorum ? `Node ${cluster.quorum.leader}` : '–'])];
}

function findingList({findings, leftOut}) {
  const more = Math.max(0, findings.length - SHOWN_MAX) + leftOut;
  return findings.length > 0 && card('Doctor findings', findings.slice(0, SHOWN_MAX).map((finding) => h('details.finding',
    h('summary', pill(...SEVERITIES[finding.severity]), h('span.name', finding.summary)),
    h('ul', finding.evidence.map((line) => h('li', line))),
    finding.remedies.map((remedy) => [h('p', remedy.what), remedy.command && h('pre', remedy.command)]))),
  more > 0 && h('p.quiet', `${number(more)} more. For the full report, run `, h('code', 'penstock doctor')));
}

function behind({groups, gaps: unread}) {
  const worst = groups.sort((a, b) => (b.lag ?? -1) - (a.lag ?? -1)).slice(0, SHOWN_MAX);
  if (!worst.length) return unread.length ? gaps(unread) : empty('No groups that you may describe.');
  return table([
    {title: 'Group', cell: (group) => groupLink(group.id)},
    {title: 'State', cell: (group) => state(group.state)},
    {title: 'Lag', kind: 'num', cell: (group) => lagText(group)}], worst);
}

function busiest(topics) {
  return !topics.length ? empty('No topics that you may describe.') : table([
    {title: 'Topic', cell: (topic) => topicLink(topic.name)},
    {title: 'Records', kind: 'num', cell: (topic) => rate(topic.recordsIn)},
    {title: 'In', kind: 'num', cell: (topic) => byteRate(topic.bytesIn)}], topics);
}

export default function overview(life) {
  const [top, notes, unknown, topics, groups, latest] = [h('.stack'), h('.stack'), h('.stack'), h(''), h(''), h('')];
  const plots = [
    [new Plot(life, 'Throughput', ['in', 'out'], byteRate), 'bytesIn', 'bytesOut'],
    [new Plot(life, 'Records', ['in'], rate), 'recordsIn'],
    [new Plot(life, 'Produce latency', ['median', 'p99'], duration), 'produceMedianMs', 'produceP99Ms'],
    [new Plot(life, 'Consumer lag', ['records, all groups'], compact), 'lag']];
  const grid = h('.grid.two', plots.map(([plot]) => plot.element));
  const [found, storage] = [h('.stack'), h('.stack')];
  const balancing = new Balancing();
  let examining;
  const lately = card('Recent events', latest);
  life.every(async () => {
    const cluster = await life.ask('cluster').catch((error) => {
      patch(top, h('.verdict.bad', h('strong', 'Cluster status is unavailable'), h('p', 'Retrying automatically.')));
      throw error;
    }).finally(() => {
      // The doctor's look costs most, so it waits for the first view.
      examining ??= life.every(async () => patch(found, findingList(await life.ask('findings'))), 3000);
    });
    patch(top, summary(cluster), balancing.card(cluster));
    patch(topics, busiest(cluster.busiest));
    patch(unknown, gaps(cluster.gaps));
  });
  life.every(async () => {
    const pulse = await life.ask('pulse');
    grid.hidden = !pulse.samples;
    lately.hidden = !pulse.events;
    patch(notes, pulse.note && h('p.notice', pulse.note));
    patch(storage, storageCard(pulse.objectStorage), mirrorsCard(pulse.mirrors), accountsCard(pulse.accountGaps));
    if (pulse.samples) plots.forEach(([plot, ...lines]) => plot.set(pulse.samples.atMs, ...lines.map((line) => pulse.samples[line])));
    patch(latest, pulse.events?.length ? events(pulse.events.slice(0, SHOWN_MAX)) : empty('No events yet.'));
  });
  life.every(async () => patch(groups, behind(await life.ask('groups'))), 4000);
  return [heading('Overview'), top, found, notes, grid, storage,
    h('.grid', card('Busiest topics', topics), card('Groups with the most lag', groups), lately), unknown];
}
