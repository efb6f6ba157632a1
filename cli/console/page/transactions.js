// Open transactions that hold back readers of committed records, and the transactional ids that there are.
import {h, patch} from './dom.js';
import {count, duration, number} from './format.js';
import {Listing, heading, pill, state, topicLink, topicLinks} from './parts.js';

const TOPICS_SHOWN = 20;

const command = (purpose, text) => text && [h('small', `${purpose}, run:`), h('code', text),
  text.endsWith(' client.properties') && h('small', 'The file client.properties must have your own client settings and credentials.')];

export default function transactions(life) {
  const notes = h('.stack');
  const holders = new Listing({what: 'transactions',
    none: 'No transaction is hanging or has been open for more than 5 seconds in the topics that you may describe.', columns: [
    {title: 'Partition', cell: (row) => [topicLink(row.topic), ` ${row.partition}`]},
    {title: 'Transaction', cell: (row) => row.transactionalId != null
      ? [h('span.name', row.transactionalId), h('small', `times out after ${duration(row.timeoutMs)}`),
        command('To abort it now and discard its records', row.remedy)]
      : row.whyUnknown != null
        ? [pill('warn', 'Unknown'), h('small', `No coordinator lists producer ${row.producerId}, but it may still commit, because ${row.whyUnknown}`)]
        : [pill('bad', 'Hanging'), command(`No coordinator tracks producer ${row.producerId}. To abort its transaction`, row.remedy)]},
    {title: 'Open for', kind: 'num', cell: (row) => duration(row.ageMs), sort: (row) => row.ageMs},
    {title: 'Records blocked', kind: 'num wide', cell: (row) => number(row.waiting), sort: (row) => row.waiting}]});
  const ids = new Listing({what: 'transactional IDs', none: 'No transactional IDs exist, or you are not authorized to describe them.', text: (row) => row.id, columns: [
    {title: 'Transactional ID', cell: (row) => h('span.name', row.id), sort: (row) => row.id},
    {title: 'State', cell: (row) => state(row.state), sort: (row) => row.state},
    {title: 'Producer ID', kind: 'num wide', cell: (row) => row.producerId},
    {title: 'Coordinator', kind: 'num wide', cell: (row) => row.coordinator}]});
  life.every(async () => {
    const answer = await life.ask('transactions');
    const {unreadable, unanswered} = answer;
    holders.set(answer.holders.sort((a, b) => b.ageMs - a.ageMs),
      unreadable.length + unanswered > 0 && 'Unknown, because not every partition could be checked.');
    ids.set(answer.ids);
    patch(notes, unanswered > 0 && h('p.notice.warn', `${count(unanswered, 'partition')} could not be checked, because no leader is available.`),
      unreadable.length > 0 && h('p.notice.warn', 'The open transactions of these topics are unknown, because you lack the Read permission: ',
        topicLinks(unreadable.slice(0, TOPICS_SHOWN), unreadable.length)));
  }, 5000);
  return [heading('Transactions'), notes, h('h2', 'Blocking read_committed consumers'), holders.element, h('h2', 'All transactional IDs'), ids.element];
}
