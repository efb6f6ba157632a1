// The state of the object store, the upload lag of tiered storage, and the age of the last backup.
import {h} from './dom.js';
import {bytes, duration, number} from './format.js';
import {card, facts, pill} from './parts.js';

const errors = (byFault) => Object.entries(byFault).map(([fault, count]) => `${number(count)} ${fault}`).join(', ') || 'None';

// An idle broker checks the store only every five minutes, so an older result is not shown as the current state.
const CURRENT_MS = 60e3;

function status({failing, checkAgeMs}) {
  if (failing) return pill('bad', 'Failing');
  if (checkAgeMs == null) return [pill('idle', 'Unknown'), h('small', ' No broker has reported a check.')];
  return pill(checkAgeMs < CURRENT_MS ? 'good' : 'idle', `Reachable ${duration(checkAgeMs)} ago`);
}

function lastBackup({failing, checkAgeMs, backupAgeMs}) {
  const age = backupAgeMs == null ? 'None' : `${duration(backupAgeMs)} ago`;
  if (failing) return ['Unknown', checkAgeMs != null && h('small', ` Last seen: ${age}`)];
  return (checkAgeMs ?? backupAgeMs) == null ? 'Unknown' : age;
}

// A cluster that uses no object store has no card.
export const storageCard = (storage) => storage && card('Object storage', facts(
  ['Status', status(storage)],
  ['Upload lag', bytes(storage.uploadLagBytes)],
  ['Errors since startup', errors(storage.errors)],
  ['Last backup', lastBackup(storage)]));
