// Failovers, restarts and rolls, as the console has seen them.
import {h, patch} from './dom.js';
import {time} from './format.js';
import {empty, events, heading} from './parts.js';

export default function timeline(life) {
  const body = h('.stack');
  life.every(async () => {
    const pulse = await life.ask('pulse');
    patch(body, !pulse.events ? h('p.notice', pulse.note) : [
      h('.card', pulse.events.length ? events(pulse.events) : empty('No broker has come or gone, and no leader has moved.')),
      h('p.quiet', `Watched since ${time(pulse.sinceMs)}. The console keeps the last 500 events while it runs.`)]);
  });
  return [heading('Timeline'), body];
}
