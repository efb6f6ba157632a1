// Consumer groups: how far each is behind, and which member holds what.
import {h, patch} from './dom.js';
import {compact, count, duration, number} from './format.js';
import {Listing, facts, gaps, groupLink, heading, meter, state, topicLink} from './parts.js';
import {Plot} from './plot.js';

const TOPICS_SHOWN = 3;

// The age of the oldest record that is not committed, of a group or of one of its partitions.
const behind = ({lagSeconds, lagSecondsAtLeast}) =>
  lagSeconds === 0 ? '0 s' : (lagSecondsAtLeast ? 'over ' : '') + duration(lagSeconds == null ? null : lagSeconds * 1000);
const BEHIND = {title: 'Time lag', kind: 'num', cell: behind, sort: (row) => row.lagSeconds ?? -1};

// Of all groups, or of those that read one topic.
export function groupListing(life, topic) {
  const unknown = h('.stack');
  const listing = new Listing({
    what: 'groups', text: (group) => `${group.id} ${group.topics.join(' ')}`, keep: (group) => !topic || group.topics.includes(topic),
    none: topic ? 'No consumer group that you can access consumes this topic.' : 'No consumer groups exist, or you are not authorized to describe them.',
    columns: [
      {title: 'Group', cell: (group) => groupLink(group.id), sort: (group) => group.id},
      {title: 'State', cell: (group) => state(group.state), sort: (group) => group.state},
      {title: 'Topics', kind: 'wide', cell: ({topics}) => [topics.slice(0, TOPICS_SHOWN).map((name, index) => [index > 0 && ', ', topicLink(name)]),
        topics.length > TOPICS_SHOWN && ` and ${topics.length - TOPICS_SHOWN} more`]},
      {title: 'Members', kind: 'num wide', cell: (group) => number(group.memberCount), sort: (group) => group.memberCount},
      {title: topic ? 'Lag, all topics' : 'Lag', kind: 'num', cell: (group) => number(group.lag), sort: (group) => group.lag ?? -1}, BEHIND]});
  life.every(async () => {
    const answer = await life.ask('groups');
    listing.set(answer.groups);
    patch(unknown, gaps(answer.gaps));
  });
  return [listing.element, unknown];
}

const who = (member) => [h('span.name', member.instanceId || member.clientId || member.id), h('small', member.host.replace(/^\//, ''))];

function one(life, id) {
  const [now, top] = [h('span'), h('.stack')];
  const plot = new Plot(life, 'Lag', ['records'], compact);
  let members = new Map();
  let worst = 0;
  const partitions = new Listing({what: 'partitions', none: 'This group has no committed offsets and no assigned partitions.', columns: [
    {title: 'Partition', cell: (row) => [topicLink(row.topic), ` ${row.partition}`], sort: (row) => row.topic},
    {title: 'Assigned to', cell: (row) => members.has(row.member) ? who(members.get(row.member)) : h('span.quiet', 'unassigned')},
    {title: 'Committed offset', kind: 'num wide', cell: (row) => number(row.committed)},
    {title: 'End offset', kind: 'num wide', cell: (row) => number(row.endOffset)},
    {title: 'Lag', kind: 'num', sort: (row) => row.lag ?? -1, cell: (row) => [number(row.lag), meter('Lag relative to the largest lag', row.lag ?? 0, worst),
      row.committed != null && row.committed < row.startOffset && h('small', `${number(row.startOffset - row.committed)} deleted before being consumed`)]}, BEHIND]});
  const memberList = new Listing({what: 'members', none: 'This group has no active members.', columns: [
    {title: 'Client', cell: who}, {title: 'Member ID', kind: 'wide', cell: (member) => h('code', member.id)},
    {title: 'Assigned', kind: 'num', cell: (member) => count(member.partitions.length, 'partition')}]});
  const content = h('.stack', {hidden: true}, top, plot.element, h('h2', 'Partitions'), partitions.element, h('h2', 'Members'), memberList.element);
  life.every(async () => {
    const group = await life.ask('group', {id});
    content.hidden = false;
    members = new Map(group.members.map((member) => [member.id, member]));
    worst = group.partitions.reduce((most, row) => Math.max(most, row.lag ?? 0), 0);
    patch(now, state(group.state));
    patch(top, facts(['Lag', number(group.lag)], ['Time lag', behind(group)], ['Members', number(group.memberCount)], ['Assignor', group.assignor || '–'],
      ['Coordinator', `Broker ${group.coordinator}`]), gaps(group.gaps));
    plot.add(group.lag);
    partitions.set(group.partitions);
    memberList.set(group.members);
  });
  return [heading(id || '(no name)', 'Groups', now), content];
}

export default (life, session, id) => id === undefined ? [heading('Groups'), groupListing(life)] : one(life, id);
