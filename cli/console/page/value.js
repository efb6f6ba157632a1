// A key, a value or a header: JSON as a tree, text as text, anything else in hex.
// It comes as null, or as {size, cut} with `text` or `base64`. If a schema applies, it also has `error` or `decoded`.
import {h} from './dom.js';
import {bytes, count} from './format.js';
import {pill} from './parts.js';

const CHILDREN_AT_ONCE = 100;
const HEX_BYTES_MAX = 4096;

// A number as it was written: 64-bit ids do not survive as JavaScript's numbers.
class Digits {
  constructor(text) {
    this.text = text;
  }
}

const octets = (field, most) => [...atob(field.base64).slice(0, most)].map((letter) => letter.charCodeAt(0));
const hex = (list) => list.map((octet) => octet.toString(16).padStart(2, '0')).join(' ');

function parsed(field) {
  if (field.cut || !/^\s*[[{]/.test(field.text)) return null;
  try {
    return JSON.parse(field.text, (key, value, context) => {
      if (typeof value !== 'number') return value;
      if (!context && Math.abs(value) > Number.MAX_SAFE_INTEGER) throw new RangeError('this browser would round it');
      return new Digits(context?.source ?? String(value));
    });
  } catch {
    return null;
  }
}

function tree(name, value, depth) {
  const label = name != null && h('span.key', `${name}: `);
  if (value instanceof Digits) return h('', label, h('span.digits', value.text));
  if (typeof value === 'string') return h('', label, h('span.string', JSON.stringify(value)));
  if (value === null || typeof value !== 'object') return h('', label, h('span.digits', String(value)));
  const entries = Object.entries(value);
  const size = Array.isArray(value) ? `[ ${count(entries.length, 'item')} ]` : `{ ${count(entries.length, 'field')} }`;
  const children = h('.children');
  function grow() {
    children.append(...entries.splice(0, CHILDREN_AT_ONCE).map(([key, child]) => tree(key, child, depth + 1)));
    if (!entries.length) return;
    children.append(h('button', {onclick: ({target}) => {
      target.remove();
      grow();
    }}, `${entries.length} more`));
  }
  if (depth < 2) grow();
  return h('details', {open: depth < 2, ontoggle: () => children.hasChildNodes() || grow()}, h('summary', label, h('span.quiet', size)), children);
}

function dump(field) {
  const all = octets(field, HEX_BYTES_MAX);
  const lines = [];
  for (let at = 0; at < all.length; at += 16) {
    const line = all.slice(at, at + 16);
    const letters = line.map((octet) => octet >= 32 && octet < 127 ? String.fromCharCode(octet) : '.').join('');
    lines.push(`${at.toString(16).padStart(4, '0')}  ${hex(line).padEnd(47)}  ${letters}`);
  }
  return [h('pre', {tabindex: 0}, lines.join('\n')), field.size > all.length && h('p.quiet', `Showing the first ${bytes(all.length)} of ${bytes(field.size)}.`)];
}

// In one line.
export function glimpse(field) {
  if (field?.decoded) return glimpse(field.decoded);
  if (field?.error) return [pill('warn', 'not decoded'), glimpse({...field, error: null})];
  if (!field || !field.size) return h('span.quiet', field ? 'empty' : 'null');
  return field.text?.slice(0, 300) ?? h('span.digits', hex(octets(field, 48)));
}

export function whole(field) {
  if (field?.decoded || field?.error) {
    const raw = whole({...field, decoded: null, error: null});
    return field.error ? [h('p.notice.warn', `Failed to decode: ${field.error}`), raw]
      : [whole(field.decoded), h('details.raw', h('summary.quiet', 'Bytes'), raw)];
  }
  if (!field || !field.size) return glimpse(field);
  if (field.text == null) return dump(field);
  const json = parsed(field);
  return json ? h('.tree', tree(null, json, 0))
    : [h('pre', {tabindex: field.size > 300 && 0}, field.text), field.cut && h('p.quiet', `Truncated. The full size is ${bytes(field.size)}.`)];
}
