// What the mirrors and the last restores have not carried over.
import {card, pill, table} from './parts.js';

const TONES = {Missing: 'bad', Unfinished: 'bad', Unknown: 'warn', Restoring: 'idle'};

// A cluster that lacks nothing has no card.
export const accountsCard = (gaps) => gaps?.length > 0 && card('Not carried over', table([
  {title: 'From', cell: (gap) => `${gap.kind === 'Mirror' ? 'Mirror' : 'Backup'} ${gap.name}`},
  {title: 'Item', cell: (gap) => gap.item},
  {title: 'State', cell: (gap) => pill(TONES[gap.state] ?? 'warn', gap.state)}], gaps));
