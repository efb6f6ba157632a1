// The configs of a topic or a broker, each with where its value comes from and what that overrides.
import {h} from './dom.js';
import {bytes, duration} from './format.js';
import {Listing, pill} from './parts.js';

const SOURCES = {topic: 'This topic', broker: 'This broker', cluster: 'Cluster', file: 'Properties file', default: 'Default'};
const sourceOf = (config) => SOURCES[config.source] ?? config.source;

function value({name, value: text, sensitive}) {
  if (sensitive) return h('span.quiet', 'hidden');
  if (text == null || text === '') return h('span.quiet', text == null ? 'not set' : 'empty');
  const amount = Number(text);
  const unit = name.endsWith('.ms') ? duration : name.endsWith('.bytes') ? bytes : null;
  return [h('code', text), unit && amount >= 1000 && h('span.quiet', ` ${amount > 9e18 ? 'no limit' : unit(amount)}`)];
}

function origin(config) {
  const [winner, ...losers] = config.synonyms;
  const as = (synonym) => synonym.name === config.name ? '' : `${synonym.name} = `;
  return [config.source === 'default' ? h('span.quiet', 'Default') : pill('busy', sourceOf(config)),
    winner && winner.name !== config.name && h('small', `as ${winner.name}`),
    losers.map((loser) => h('small', `overrides ${sourceOf(loser).toLowerCase()}: ${as(loser)}${loser.value === '' ? 'empty' : loser.value ?? 'hidden'}`))];
}

export function configs(life, owner, name) {
  const listing = new Listing({what: 'configs', none: 'No configs.', text: (config) => `${config.name} ${config.value ?? ''}`, columns: [
    {title: 'Name', cell: (config) => h('span.name.config', config.name.split(/(?<=\.)/).map((part) => [part, h('wbr')])), sort: (config) => config.name},
    {title: 'Value', cell: value}, {title: 'Source', cell: origin, sort: sourceOf}]});
  life.every(async () => {
    const answer = await life.ask('configs', {owner, name}).catch((error) => {
      listing.set([]);
      throw error;
    });
    listing.set(answer.configs.sort((a, b) => (a.source === 'default') - (b.source === 'default')));
  }, 10000);
  return listing.element;
}
