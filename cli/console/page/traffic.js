// The busiest brokers, topics, partitions, users and clients, as `penstock top` shows them. The server ranks the rows.
import {parameter, setParameters} from './address.js';
import {h, href, patch} from './dom.js';
import {byteRate, number, rate} from './format.js';
import {empty, gaps, heading, table, tabs, topicLink} from './parts.js';

const ORDERS = {'bytes': 'In and out', 'in': 'In', 'out': 'Out', 'requests': 'Requests', 'cross-zone': 'Cross-zone'};
const RATES = [
  {title: 'In', kind: 'num', cell: (row) => byteRate(row.bytesIn)},
  {title: 'Out', kind: 'num', cell: (row) => byteRate(row.bytesOut)},
  {title: 'Requests', kind: 'num wide', cell: (row) => rate(row.requests)},
  {title: 'Cross-zone', kind: 'num wide', cell: (row) => byteRate(row.crossZoneBytes)}];
const USER = {title: 'User', cell: (row) => row.principal == null ? h('span.quiet', 'Other clients') : h('span.name', row.principal)};
const TOPIC = {title: 'Topic', cell: (row) => topicLink(row.topic)};
const COLUMNS = {
  clients: [USER, {title: 'Client ID', cell: (row) => h('span.name', row.clientId)}, ...RATES],
  users: [USER, ...RATES],
  topics: [TOPIC, ...RATES],
  partitions: [TOPIC, {title: 'Partition', kind: 'num', cell: (row) => row.partition}, ...RATES],
};
const BROKER_COLUMNS = [
  {title: 'Broker', cell: (row) => h('a', {href: href('brokers', row.id)}, `Broker ${row.id}`)},
  {title: 'Rack', kind: 'wide', cell: (row) => h('span.name', row.rack ?? '–')}, ...RATES,
  {title: 'Unknown zone', kind: 'num wide', cell: (row) => byteRate(row.unknownZoneBytes)},
  {title: 'Replication', kind: 'num wide',
    cell: (row) => byteRate(row.replicationBytesIn == null ? null : row.replicationBytesIn + row.replicationBytesOut)}];

function ranking(top, section) {
  const {otherClients} = top;
  const hasOthers = COLUMNS[section].includes(USER) && otherClients.bytesIn + otherClients.bytesOut > 0;
  const rows = [...top[section], ...hasOthers ? [otherClients] : []];
  if (!rows.length) return empty(top.complete ? 'No traffic that you may see.' : 'Unknown, because not every broker has reported.');
  return [table(COLUMNS[section], rows), top.omitted[section] > 0 && h('.pager', h('span.quiet', `And ${number(top.omitted[section])} more.`))];
}

export default function traffic(life, session, tab) {
  const section = Object.hasOwn(COLUMNS, tab) ? tab : 'clients';
  const [notes, brokers, list, total] = [h('.stack'), h('.card.flush', empty('Loading …')), h('.card.flush'), h('span.quiet')];
  const order = h('select', {onchange: reorder},
    Object.entries(ORDERS).map(([value, title]) => h('option', {value, selected: value === parameter('sort')}, title)));
  async function refresh() {
    const sort = order.value;
    const top = await life.ask('traffic', {sort});
    if (sort !== order.value) return;
    patch(notes, gaps(top.gaps), top.notes.map((note) => h('p.quiet', note)));
    patch(total, top.crossZoneBytes != null && `At least ${byteRate(top.crossZoneBytes)} cross zones`);
    patch(brokers, table(BROKER_COLUMNS, top.brokers));
    patch(list, ranking(top, section));
  }
  function reorder() {
    setParameters({sort: order.value});
    refresh().catch((error) => life.tell(refresh, error));
  }
  life.every(refresh, 3000);
  return [heading('Traffic', null, total), h('.tools', h('label', 'Sort by', order)), brokers,
    tabs(['traffic'], section, ['Clients', 'Users', 'Topics', 'Partitions']), list, notes];
}
