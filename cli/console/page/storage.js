// The state of the object store, the upload lag of tiered storage, and the age of the last backup.
import {bytes, duration, number} from './format.js';
import {card, facts, pill} from './parts.js';

const errors = (byFault) => Object.entries(byFault).map(([fault, count]) => `${number(count)} ${fault}`).join(', ') || 'None';

// A cluster that uses no object store has no card.
export const storageCard = (storage) => storage && card('Object storage', facts(
  ['Status', storage.failing ? pill('bad', 'Failing') : pill('good', 'Ready')],
  ['Upload lag', bytes(storage.uploadLagBytes)],
  ['Errors since startup', errors(storage.errors)],
  ['Last backup', storage.backupAgeMs == null ? 'None' : `${duration(storage.backupAgeMs)} ago`]));
