// Lets the user choose how the key or the value of a new record is encoded.
import {h} from './dom.js';
import {schemaName, schemaTexts} from './schema.js';

export class Encoding {
  element = h('.stack.encoding');
  #schema = null;

  // `title` is "Key" or "Value".
  constructor(title) {
    this.title = title;
  }

  // `found` is one part of the response to "produce-schemas". The user's choices stay unless it has changed.
  offer(found) {
    if (found && JSON.stringify(found) === JSON.stringify(this.#schema)) return;
    this.#schema = found?.problem ? null : found;
    this.element.replaceChildren(...this.#schema ? this.#controls(found) : []);
  }

  // Returns `keySchema` or `valueSchema` for the call "produce".
  get choice() {
    if (!this.#schema || this.format.value === 'raw') return null;
    return {id: this.#schema.schemaId ?? (this.id.value ? Number(this.id.value) : null), message: this.message.value || null};
  }

  #controls(schema) {
    const onchange = () => this.id.disabled = this.message.disabled = this.format.value === 'raw';
    this.format = h('select', {onchange}, h('option', `JSON as ${schemaName(schema)}`), h('option', {value: 'raw'}, 'Raw text'));
    const messages = schema.type === 'PROTOBUF' ? [...new Set([schema.name, ...schema.messages])] : [];
    this.message = h('select', messages.map((name) => h('option', name)));
    this.id = h('input', {type: 'number', min: 1, placeholder: schema.needsId ? 'required' : 'none'});
    const hasMessages = messages.length > 1;
    return [h('.tools', h('label', `${this.title} encoding`, this.format), hasMessages && h('label', `${this.title} message`, this.message),
      !schema.schemaId && h('label', `${this.title} schema ID`, this.id)),
    h('details.raw', h('summary.quiet', `${(!hasMessages && schema.name) || 'Schema'}, from ${schema.origin}`), schemaTexts(schema)),
    ...schema.uncheckedKeywords.length ? [h('p.notice', `These JSON Schema keywords are not checked: ${schema.uncheckedKeywords.join(', ')}`)] : []];
  }
}
