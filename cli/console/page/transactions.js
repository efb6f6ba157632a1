// Open transactions that hold back readers of committed records, and the transactional ids that there are.
import {h, patch} from './dom.js';
import {count, duration, number} from './format.js';
import {Listing, heading, pill, state, topicLink} from './parts.js';

export default function transactions(life, session) {
  const notes = h('.stack');
  const holders = new Listing({what: 'transactions', none: 'None hangs, and none has been open for more than 5 seconds.', columns: [
    {title: 'Partition', cell: (row) => [topicLink(row.topic), ` ${row.partition}`]},
    {title: 'Transaction', cell: (row) => row.transactionalId != null
      ? [h('span.name', row.transactionalId), h('small', `is aborted when it is ${duration(row.timeoutMs)} old`)]
      : [pill('bad', session.user ? 'Hangs, or is not yours to see' : 'Hangs'),
        h('small', `No coordinator has told of producer ${row.producerId}. A transaction that hangs is ended by`), h('code', row.remedy)]},
    {title: 'Open for', kind: 'num', cell: (row) => duration(row.ageMs), sort: (row) => row.ageMs},
    {title: 'Records held back', kind: 'num wide', cell: (row) => number(row.waiting), sort: (row) => row.waiting}]});
  const ids = new Listing({what: 'transactional ids', none: 'There is no transactional id that you may see.', text: (row) => row.id, columns: [
    {title: 'Transactional id', cell: (row) => h('span.name', row.id), sort: (row) => row.id},
    {title: 'State', cell: (row) => state(row.state), sort: (row) => row.state},
    {title: 'Producer', kind: 'num wide', cell: (row) => row.producerId},
    {title: 'Coordinator', kind: 'num wide', cell: (row) => row.coordinator}]});
  life.every(async () => {
    const answer = await life.ask('transactions');
    holders.set(answer.holders.sort((a, b) => b.ageMs - a.ageMs));
    ids.set(answer.ids);
    patch(notes, answer.unanswered > 0 && h('p.notice.warn', `${count(answer.unanswered, 'partition')} could not be asked.`));
  }, 5000);
  return [heading('Transactions'), notes, h('h2', 'Holding readers back'), holders.element, h('h2', 'All'), ids.element];
}
