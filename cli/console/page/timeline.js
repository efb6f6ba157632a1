// Failovers, restarts and rolls, as the console has seen them.
import {h, patch} from './dom.js';
import {time} from './format.js';
import {empty, events, heading} from './parts.js';

export default function timeline(life) {
  const body = h('.stack');
  life.every(async () => {
    const pulse = await life.ask('pulse');
    patch(body, !pulse.events ? h('p.notice', pulse.note) : [
      h('.card', pulse.events.length ? events(pulse.events) : empty('No broker or leadership changes yet.')),
      h('p.quiet', `Recording since ${time(pulse.sinceMs)}. The console keeps the last 500 events in memory until it restarts.`)]);
  });
  return [heading('Timeline'), body];
}
