// Shows the name and the text of a schema.
import {h, patch} from './dom.js';

const SCHEMA_TYPES = {AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema'};

export const schemaName = ({type, schemaId}) => `${SCHEMA_TYPES[type]}, ${schemaId ? `schema ${schemaId}` : 'schema file'}`;

// A row has no space for the namespace. The title of a JSON schema has none.
export const typeTag = ({type, name}) => name && h('span.type', {title: name}, type === 'JSON' ? name : name.split('.').at(-1));

// Registries return JSON on one line.
function indented(text) {
  if (text.trim().includes('\n')) return text;
  try {
    return JSON.stringify(JSON.parse(text, (key, value, context) =>
      typeof value === 'number' && !Number.isSafeInteger(value) ? JSON.rawJSON(context.source) : value), null, 2);
  } catch {
    return text;  // It is not JSON, or this browser would round a number.
  }
}

export const schemaTexts = ({texts}) => h('.schema', {tabindex: 0},
  texts.map(({name, text}) => [name && h('p.quiet', `Reference: ${name}`), h('pre', indented(text))]));

// Opens a dialog in `parent`. `response` is the promise of the call "record-schema".
export async function showSchema(parent, decoded, response) {
  const body = h('', h('p.quiet', 'Loading …'));
  const dialog = h('dialog.roomy', {'aria-label': 'Schema'}, h('.stack', h('h2.name', decoded.name || 'Schema'), h('p.quiet', schemaName(decoded)),
    body, h('.pager', h('button', {onclick: () => dialog.close()}, 'Close'))));
  parent.replaceChildren(dialog);
  dialog.showModal();
  patch(body, await response.then(schemaTexts, (error) => h('p.notice.bad', error.message)));
}
