// All topics, and one of them. Sizes and offsets are asked only of the topics that are in sight, unless the list is sorted by size.
import {parameter} from './address.js';
import {legend, replicas} from './brokers.js';
import {configs} from './configs.js';
import {h, patch} from './dom.js';
import {byteRate, bytes, count, number, rate} from './format.js';
import {groupListing} from './groups.js';
import {Listing, facts, gaps, heading, severity, state, tabs, topicLink} from './parts.js';
import {Plot} from './plot.js';
import {records} from './records.js';

const SIZES_PAUSE_MS = 15000;

function all(life) {
  const [total, unknown] = [h('span.quiet'), h('.stack')];
  const internal = h('input', {type: 'checkbox', onchange: () => listing.turnTo(0)});
  let details = new Map();
  let timer;
  let [sizes, sizedAt] = [new Map(), -Infinity];
  async function readAllSizes() {
    if (!parameter('topics.sort').endsWith('Size') || performance.now() - sizedAt < SIZES_PAUSE_MS) return;
    sizes = new Map((await life.ask('sizes', {withTopics: true})).topics);
    sizedAt = performance.now();
    listing.draw();
  }
  async function detail() {
    await readAllSizes();
    const names = listing.shown.map((topic) => topic.name);
    if (!names.length) return;
    const answer = await life.ask('topic-sizes', {names});
    if (names[0] !== listing.shown[0]?.name) return;
    details = new Map(answer.topics.map((topic) => [topic.name, topic]));
    patch(unknown, gaps(answer.gaps));
    listing.draw();
  }
  const of = (topic) => details.get(topic.name) ?? topic;
  const listing = new Listing({
    what: 'topics', text: (topic) => topic.name, keep: (topic) => internal.checked || !topic.internal,
    none: 'No topics exist, or you are not authorized to describe them.', tools: h('label.check', internal, 'Internal topics'),
    onpage() {
      clearTimeout(timer);
      timer = setTimeout(() => detail().catch((error) => life.tell(refresh, error)), 120);
    },
    columns: [
      {title: 'Name', cell: (topic) => topicLink(topic.name), sort: (topic) => topic.name},
      {title: 'State', cell: (topic) => state(of(topic).health), sort: (topic) => -severity(topic.health)},
      {title: 'Partitions', kind: 'num wide', cell: (topic) => number(topic.partitions), sort: (topic) => topic.partitions},
      {title: 'Replicas', kind: 'num wide', cell: (topic) => topic.replicas, sort: (topic) => topic.replicas},
      {title: 'In', kind: 'num wide', cell: (topic) => byteRate(topic.bytesIn), sort: (topic) => topic.bytesIn ?? 0},
      {title: 'Records', kind: 'num', cell: (topic) => number(of(topic).records)},
      {title: 'Size', kind: 'num wide', cell: (topic) => bytes(of(topic).bytes), sort: (topic) => sizes.get(topic.name) ?? -1}]});
  async function refresh() {
    const {topics} = await life.ask('topics');
    listing.set(topics.map(([name, partitions, copies, health, isInternal, bytesIn]) =>
      ({name, partitions, replicas: copies, health, internal: isInternal, bytesIn})));
    patch(total, count(topics.filter(([, , , , isInternal]) => !isInternal).length, 'topic'));
    await detail();
  }
  life.every(refresh, 3000);
  return [heading('Topics', null, total), listing.element, unknown];
}

function partitions(life, onTopic) {
  const [flow, volume] = [new Plot(life, 'Records', ['in'], rate), new Plot(life, 'Throughput', ['in', 'out'], byteRate)];
  const listing = new Listing({what: 'partitions', none: 'No partitions.', columns: [
    {title: 'Partition', cell: (row) => row.partition, sort: (row) => row.partition},
    {title: 'Replicas', cell: replicas},
    {title: 'State', kind: 'wide', cell: (row) => state(row.health), sort: (row) => -severity(row.health)},
    {title: 'Start offset', kind: 'num wide', cell: (row) => number(row.startOffset)},
    {title: 'End offset', kind: 'num', cell: (row) => number(row.endOffset), sort: (row) => row.endOffset},
    {title: 'Size', kind: 'num', cell: (row) => bytes(row.bytes), sort: (row) => row.bytes}]});
  let before;
  onTopic.push((topic) => {
    listing.set(topic.partitions);
    const now = {at: performance.now(), end: topic.partitions.reduce((sum, row) => sum + (row.endOffset ?? NaN), 0)};
    const perSecond = before && (now.end - before.end) * 1000 / (now.at - before.at);
    flow.add(perSecond >= 0 ? perSecond : null);
    volume.element.hidden = topic.bytesIn == null;
    volume.add(topic.bytesIn, topic.bytesOut);
    before = now;
  });
  return [h('.grid', flow.element, volume.element), listing.element, legend()];
}

function one(life, session, name, tab = 'records') {
  const [health, top] = [h('span'), h('.stack')];
  const onTopic = [];
  const body = tab === 'partitions' ? partitions(life, onTopic)
    : tab === 'configs' ? configs(life, 'topic', name)
      : tab === 'groups' ? groupListing(life, name) : records(life, session, name, onTopic);
  life.every(async () => {
    const topic = await life.ask('topic', {name}).catch((error) => {
      if (error.status === 403 || error.status === 404) content.hidden = true;
      throw error;
    });
    content.hidden = false;
    patch(health, state(topic.health));
    patch(top, facts(['Partitions', number(topic.partitionCount)],
      ['Replicas', [topic.replicationFactor, topic.minInSync != null && h('small', ` min ISR ${topic.minInSync}`)]],
      ['Records', number(topic.records)], ['Size', bytes(topic.bytes)]), gaps(topic.gaps));
    for (const told of onTopic) told(topic);
  }, 1000);
  const content = h('.stack', top, tabs(['topics', name], tab, ['Records', 'Partitions', 'Groups', 'Configs']), body);
  return [heading(name, 'Topics', health), content];
}

export default (life, session, name, tab) => name ? one(life, session, name, tab) : all(life);
