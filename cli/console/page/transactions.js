// Open transactions that hold back readers of committed records, and the transactional ids that there are.
import {h, patch} from './dom.js';
import {count, duration, number} from './format.js';
import {Listing, heading, pill, state, topicLink} from './parts.js';

export default function transactions(life) {
  const notes = h('.stack');
  const holders = new Listing({what: 'transactions', none: 'No transaction is hanging or has been open for more than 5 seconds.', columns: [
    {title: 'Partition', cell: (row) => [topicLink(row.topic), ` ${row.partition}`]},
    {title: 'Transaction', cell: (row) => row.transactionalId != null
      ? [h('span.name', row.transactionalId), h('small', `times out after ${duration(row.timeoutMs)}`)]
      : row.whyUnknown != null
        ? [pill('warn', 'Unknown'), h('small', `No coordinator lists producer ${row.producerId}, but it may still commit, because ${row.whyUnknown}`)]
        : [pill('bad', 'Hanging'), h('small', `No coordinator tracks producer ${row.producerId}. To abort its transaction, run:`), h('code', row.remedy)]},
    {title: 'Open for', kind: 'num', cell: (row) => duration(row.ageMs), sort: (row) => row.ageMs},
    {title: 'Records blocked', kind: 'num wide', cell: (row) => number(row.waiting), sort: (row) => row.waiting}]});
  const ids = new Listing({what: 'transactional IDs', none: 'No transactional IDs exist, or you are not authorized to describe them.', text: (row) => row.id, columns: [
    {title: 'Transactional ID', cell: (row) => h('span.name', row.id), sort: (row) => row.id},
    {title: 'State', cell: (row) => state(row.state), sort: (row) => row.state},
    {title: 'Producer ID', kind: 'num wide', cell: (row) => row.producerId},
    {title: 'Coordinator', kind: 'num wide', cell: (row) => row.coordinator}]});
  life.every(async () => {
    const answer = await life.ask('transactions');
    holders.set(answer.holders.sort((a, b) => b.ageMs - a.ageMs));
    ids.set(answer.ids);
    patch(notes, answer.unanswered > 0 && h('p.notice.warn', `${count(answer.unanswered, 'partition')} could not be checked for open transactions.`));
  }, 5000);
  return [heading('Transactions'), notes, h('h2', 'Blocking read_committed consumers'), holders.element, h('h2', 'All transactional IDs'), ids.element];
}
