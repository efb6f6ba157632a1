// Groups of all types: how far each is behind, and which member holds what.
import {h, href, patch} from './dom.js';
import {compact, count, duration, lagText, number} from './format.js';
import {Listing, facts, gaps, groupLink, heading, meter, state, topicLink, topicLinks} from './parts.js';
import {Plot} from './plot.js';
import {resetView} from './reset.js';

const TOPICS_SHOWN = 3;

const hiddenLagNote = (groups) => groups.some((group) => group.lagAtLeast) &&
  h('p.quiet', 'A lag that says "at least" leaves out any topics of the group that you are not authorized to describe.');

// The age of the oldest record that is not committed, of a group or of one of its partitions.
const behind = ({lagSeconds, lagSecondsAtLeast}) =>
  lagSeconds === 0 ? '0 s' : (lagSecondsAtLeast ? 'over ' : '') + duration(lagSeconds == null ? null : lagSeconds * 1000);
const BEHIND = {title: 'Time lag', kind: 'num', cell: behind, sort: (row) => row.lagSeconds ?? -1};

// Of all groups, or of those that read one topic.
export function groupListing(life, topic) {
  const unknown = h('.stack');
  const listing = new Listing({
    what: 'groups', text: (group) => `${group.id} ${group.type} ${group.topics.join(' ')}`, keep: (group) => !topic || group.topics.includes(topic),
    none: topic ? 'No group that you can access consumes this topic.' : 'No groups exist, or you are not authorized to describe them.',
    columns: [
      {title: 'Group', cell: (group) => groupLink(group.id), sort: (group) => group.id},
      {title: 'Type', kind: 'wide', cell: (group) => group.type, sort: (group) => group.type},
      {title: 'State', cell: (group) => state(group.state), sort: (group) => group.state},
      {title: 'Topics', kind: 'wide', cell: ({topics}) => topicLinks(topics.slice(0, TOPICS_SHOWN), topics.length)},
      {title: 'Members', kind: 'num wide', cell: (group) => number(group.memberCount), sort: (group) => group.memberCount},
      {title: topic ? 'Lag, all topics' : 'Lag', kind: 'num', cell: lagText, sort: (group) => group.lag ?? -1}, BEHIND]});
  life.every(async () => {
    const answer = await life.ask('groups');
    listing.set(answer.groups, answer.gaps.some((gap) => gap.what === 'groups') && 'None were found, but some groups could not be read.');
    patch(unknown, hiddenLagNote(answer.groups), gaps(answer.gaps));
  });
  return [listing.element, unknown];
}

// Only the member ID tells apart the consumers of one application on one host.
const who = (member) => [h('span.name', member.instanceId || member.clientId), h('small', member.host.replace(/^\//, '')), h('small', member.id)];

// Returns each member with its lag. Like the group's, it covers the partitions that have a committed offset.
function withLags({members, partitions}) {
  const lags = new Map();
  for (const {member, committed, lag} of partitions) {
    if (committed != null) lags.set(member, (lags.get(member) ?? 0) + (lag ?? NaN));
  }
  const incomplete = new Set(partitions.filter((row) => row.hidden).map((row) => row.member));
  return members.map((member) => ({...member, lagAtLeast: incomplete.has(member.id),
    lag: Number.isFinite(lags.get(member.id)) ? lags.get(member.id) : null}));
}

// Returns null if the group's members and offsets were read.
function whyUnknown({memberCount, coordinator, gaps: unread}) {
  if (memberCount != null) return null;
  const gap = unread.find(({what, broker}) => what === 'groups' && broker === coordinator);
  if (gap?.code === 'permission_denied') return 'Unknown: you are not authorized to describe this group.';
  return `Unknown: ${gap?.why ?? 'the coordinator did not describe this group.'}`;
}

// The lag is the measure, because a share group has also completed records after its start offset.
const deletedUnread = (row) => row.lag == null || row.startOffset == null ? 0 : row.lag - (row.endOffset - row.startOffset);

// Returns task IDs as Kafka Streams logs them, with one line for each role.
const taskLines = (tasks) => ['active', 'standby', 'warmup'].filter((role) => tasks[role].length > 0).map((role) =>
  h('', `${role}: `, h('code', tasks[role].map((task) => `${task.subtopology}_${task.partition}`).join(', '))));

function memberColumns(group) {
  const columns = [{title: 'Member', cell: who}];
  // The members of a share group have no offsets of their own.
  if (group.type !== 'Share') columns.push({title: 'Lag', kind: 'num', cell: lagText, sort: (member) => member.lag ?? -1});
  if (group.epoch != null) columns.push({title: 'Epoch', kind: 'num wide', cell: (member) => number(member.epoch)});
  if (group.type === 'Streams') {
    return [...columns, {title: 'Tasks', cell: (member) => taskLines(member.tasks)},
      {title: 'Target tasks', kind: 'wide', cell: (member) => taskLines(member.targetTasks)}];
  }
  columns.push({title: 'Assigned', kind: 'num', cell: (member) => count(member.partitions.length, 'partition')});
  if (group.type === 'Consumer') columns.push({title: 'Target', kind: 'num wide', cell: (member) => count(member.targetPartitions.length, 'partition')});
  return columns;
}

function epochFacts({epoch, targetEpoch, topology}) {
  return [['Group epoch', epoch], ['Target epoch', targetEpoch], ['Topology epoch', topology?.epoch]]
    .filter(([, value]) => value != null).map(([name, value]) => [name, number(value)]);
}

function one(life, session, id) {
  const [now, top] = [h('span'), h('.stack')];
  const plot = new Plot(life, 'Lag', ['records'], compact);
  let members = new Map();
  let worst = 0;
  const offset = {title: 'Committed offset', kind: 'num wide', cell: (row) => number(row.committed)};
  const partitions = new Listing({what: 'partitions',
    none: 'This group has no committed offsets and no assigned partitions in the topics that you may describe.', columns: [
    {title: 'Partition', cell: (row) => [topicLink(row.topic), ` ${row.partition}`], sort: (row) => row.topic},
    {title: 'Assigned to', cell: (row) => members.has(row.member) ? who(members.get(row.member))
      : row.memberCount > 1 ? count(row.memberCount, 'member') : h('span.quiet', 'unassigned')},
    offset,
    {title: 'End offset', kind: 'num wide', cell: (row) => number(row.endOffset)},
    {title: 'Lag', kind: 'num', sort: (row) => row.lag ?? -1, cell: (row) => [number(row.lag), meter('Lag relative to the largest lag', row.lag ?? 0, worst),
      deletedUnread(row) > 0 && h('small', `${number(deletedUnread(row))} deleted before being consumed`)]}, BEHIND]});
  const memberList = new Listing({what: 'members', none: 'This group has no active members.', columns: []});
  const content = h('.stack', {hidden: true}, top, plot.element, h('h2', 'Partitions'), partitions.element, h('h2', 'Members'), memberList.element);
  life.every(async () => {
    const group = await life.ask('group', {id});
    content.hidden = false;
    members = new Map(group.members.map((member) => [member.id, member]));
    worst = group.partitions.reduce((most, row) => Math.max(most, row.lag ?? 0), 0);
    patch(now, state(group.state));
    const missing = group.topology?.missingSourceTopics ?? [];
    patch(top, facts(['Type', group.type], ['Lag', lagText(group)], ['Time lag', behind(group)], ['Members', number(group.memberCount)], ['Assignor', group.assignor || '–'],
      ['Coordinator', `Broker ${group.coordinator}`]),
    group.epoch != null && facts(...epochFacts(group)),
    missing.length > 0 && h('p.notice.warn', `No tasks are assigned until these source topics exist: ${missing.join(', ')}`),
    hiddenLagNote([group]), gaps(group.gaps));
    offset.title = group.type === 'Share' ? 'Start offset' : 'Committed offset';
    memberList.columns = memberColumns(group);
    plot.add(group.lag);
    partitions.set(group.partitions, whyUnknown(group));
    memberList.set(withLags(group), whyUnknown(group));
  });
  return [heading(id || '(no name)', 'Groups', now, session.mayWrite && h('a.action', {href: href('groups', id, 'reset')}, 'Reset offsets')), content];
}

export default (life, session, id, action) =>
  id === undefined ? [heading('Groups'), groupListing(life)] : (action === 'reset' ? resetView : one)(life, session, id);
