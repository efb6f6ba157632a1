// The cluster as a map: a card for each broker, a square for each of its replicas.
import {Balancing} from './balancing.js';
import {configs} from './configs.js';
import {h, href, patch} from './dom.js';
import {byteRate, bytes, count, number} from './format.js';
import {brokerState, card, facts, gaps, heading, isDown, meter, pill, state, table, topicLink} from './parts.js';

const ROLES = {leader: 'leader', follower: 'in sync', behind: 'out of sync', arriving: 'being added', leaving: 'being removed',
  unknown: 'unknown'};
const TROUBLES_MAX = 50;
const SIZES_PAUSE_MS = 15000;

function roleOf(partition, id) {
  if (partition.adding.includes(id)) return 'arriving';
  if (!partition.inSync.includes(id) || partition.leader == null) return 'behind';
  if (partition.health === 'unknown') return 'unknown';
  if (partition.leader === id) return 'leader';
  return partition.removing.includes(id) ? 'leaving' : 'follower';
}

export const replicas = (partition) => h('span.replicas', partition.replicas.map((id) => {
  const role = roleOf(partition, id);
  return h(`span.replica.${role}`, {title: ROLES[role]}, id, h('span.unseen', ` ${ROLES[role]} `));
}));

export const legend = () => h('p.legend', Object.entries(ROLES).map(([role, text]) => h('span', h(`i.replica.${role}`), text)));

function disk({path, error, totalBytes, usableBytes}) {
  if (error) return h('p.notice.bad', `${path}: ${error}`);
  return totalBytes > 0 && h(usableBytes < totalBytes / 10 ? '.disk.bad' : '.disk',
    meter(`Disk usage of ${path}`, totalBytes - usableBytes, totalBytes), h('span.quiet', `${bytes(usableBytes)} free of ${bytes(totalBytes)}`));
}

function brokerCard(broker, {map, quorum}, load, size) {
  const squares = map.filter((partition) => partition.replicas.includes(broker.id)).map((partition) => {
    const [name, role] = [`${partition.topic}-${partition.partition}`, roleOf(partition, broker.id)];
    return h(`i.replica.${role}`, {title: `${name}: ${ROLES[role]}`, 'data-partition': name, 'data-topic': partition.topic});
  });
  return h(isDown(broker) ? 'section.card.broker.down' : 'section.card.broker',
    h('.row', h('h2', h('a', {href: href('brokers', broker.id)}, `Broker ${broker.id}`)),
      quorum?.leader === broker.id && pill('idle', 'Controller'), brokerState(broker)),
    h('p.quiet.name', [broker.host && `${broker.host}:${broker.port}`, broker.rack && `rack ${broker.rack}`].filter(Boolean).join(' · ')),
    facts(['Leaders', number(broker.leaders)], ['Replicas', number(broker.replicas)], ['Out of sync', number(broker.replicasOutOfSync)]),
    facts(['In', byteRate(load?.bytesIn)], ['Out', byteRate(load?.bytesOut)], ['Data', bytes(size)]),
    h('.squares', {'aria-hidden': 'true'}, squares), broker.logDirs.map(disk));
}

function progress(partition) {
  const whole = partition.replicaBytes[partition.leader];
  return whole != null && partition.adding.map((id) => {
    const there = partition.replicaBytes[id] ?? 0;
    return h('.disk', meter(`Copied to broker ${id}`, there, whole), h('span.quiet', `${bytes(there)} of ${bytes(whole)} on broker ${id}`));
  });
}

function troubles({map, partitionCount, partitions}) {
  const rows = map.filter((partition) => partition.health !== 'healthy')
    .sort((a, b) => b.adding.length - a.adding.length).slice(0, TROUBLES_MAX);
  const more = partitionCount - partitions.healthy - rows.length;
  return rows.length > 0 && card('Unhealthy or reassigning partitions', table([
    {title: 'Partition', cell: (row) => [topicLink(row.topic), ` ${row.partition}`]},
    {title: 'Replicas', cell: (row) => [replicas(row), progress(row)]}, {title: 'State', kind: 'wide', cell: (row) => state(row.health)},
  ], rows), more > 0 && h('p.quiet', `And ${number(more)} more.`));
}

const quorumCard = (quorum) => quorum && card('Metadata quorum', table([
  {title: 'Node', cell: (node) => node.id},
  {title: 'Role', cell: (node) => node.id === quorum.leader ? `Leader, epoch ${quorum.epoch}` : node.voter ? 'Voter' : 'Observer'},
  {title: 'Lag (records)', kind: 'num', cell: (node) => number(node.lag)}], quorum.nodes));

export default function brokers(life, session, id) {
  if (id) return [heading(`Broker ${id}`, 'Brokers'), configs(life, 'broker', id)];
  const [cards, rest] = [h('.grid'), h('.stack')];
  const balancing = new Balancing();
  let pointed;
  const light = () => cards.querySelectorAll('i').forEach((square) => square.classList.toggle('lit', square.dataset.partition === pointed));
  cards.addEventListener('pointerover', (event) => {
    pointed = event.target.dataset.partition;
    light();
  });
  cards.onclick = ({target: {dataset: {topic}}}) => {
    if (topic) location.hash = href('topics', topic, 'partitions');
  };
  let [cluster, loads, sizes] = [null, new Map(), new Map()];
  function drawCards() {
    if (cluster) patch(cards, cluster.brokers.map((broker) => brokerCard(broker, cluster, loads.get(broker.id), sizes.get(broker.id))));
    light();
  }
  // A broker that hangs delays these two calls, so the map does not wait for them.
  life.every(async () => {
    loads = new Map((await life.ask('traffic')).brokers.map((broker) => [broker.id, broker]));
    drawCards();
  }, 3000);
  life.every(async () => {
    sizes = new Map((await life.ask('sizes')).brokers);
    drawCards();
  }, SIZES_PAUSE_MS);
  life.every(async () => {
    cluster = await life.ask('cluster', {withMap: true});
    drawCards();
    patch(rest, legend(), cluster.map.length < cluster.partitionCount &&
      h('p.quiet', `Showing ${number(cluster.map.length)} of ${count(cluster.partitionCount, 'partition')}, unhealthy ones first.`),
    balancing.card(cluster), troubles(cluster), quorumCard(cluster.quorum), gaps(cluster.gaps),
    !cluster.mayDescribe && h('p.quiet', 'Traffic, disk usage, reassignments and the metadata quorum require the Describe permission on the cluster.'));
  });
  return [heading('Brokers'), cards, rest];
}
