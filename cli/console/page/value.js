// A key, a value or a header: JSON as a tree, text as text, anything else in hex.
// It comes as null, or as {size, cut} with `text` or `base64`. If a schema applies, it also has `error` or `decoded`.
import {h} from './dom.js';
import {bytes, count} from './format.js';
import {pill} from './parts.js';

const CHILDREN_AT_ONCE = 100;
const HEX_BYTES_MAX = 4096;

// In valid JSON, this matches each string, bracket and literal.
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s"[\]{},:]+/g;

const octets = (field, most) => [...atob(field.base64).slice(0, most)].map((letter) => letter.charCodeAt(0));
const hex = (list) => list.map((octet) => octet.toString(16).padStart(2, '0')).join(' ');

// Returns the tree of {name, token, children}, or null if the field is not JSON. The result of JSON.parse() would round
// numbers, drop repeated keys and reorder numeric ones.
function parsed(field) {
  if (field.cut || !/^\s*[[{]/.test(field.text)) return null;
  try {
    JSON.parse(field.text);
  } catch {
    return null;
  }
  const open = [{children: []}];
  let name = null;
  for (const [token] of field.text.matchAll(TOKENS)) {
    if (token === ']' || token === '}') {
      open.pop();
    } else if (open.at(-1).token === '{' && name == null) {
      name = JSON.parse(token);
    } else {
      const {children} = open.at(-1);
      children.push({name: name ?? children.length, token, children: token === '[' || token === '{' ? [] : null});
      if (children.at(-1).children) open.push(children.at(-1));
      name = null;
    }
  }
  return {...open[0].children[0], name: null};
}

function tree({name, token, children: entries}, depth) {
  const label = name != null && h('span.key', `${name}: `);
  if (token[0] === '"') return h('', label, h('span.string', JSON.stringify(JSON.parse(token))));
  if (!entries) return h('', label, h('span.digits', token));
  const size = token === '[' ? `[ ${count(entries.length, 'item')} ]` : `{ ${count(entries.length, 'field')} }`;
  const children = h('.children');
  function grow() {
    children.append(...entries.splice(0, CHILDREN_AT_ONCE).map((child) => tree(child, depth + 1)));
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
  return field.text?.slice(0, 300).replace(/\r?\n|\r/g, '↵') ?? h('span.digits', hex(octets(field, 48)));
}

function stored(field) {
  if (!field?.size) return glimpse(field && {size: 0});
  if (field.text == null) return dump(field);
  return [h('pre', {tabindex: 0}, field.text), field.cut && h('p.quiet', `Truncated. The full size is ${bytes(field.size)}.`)];
}

export function whole(field) {
  if (!field) return stored(field);
  const json = parsed(field.decoded ?? field);
  const view = json ? h('.tree', tree(json, 0)) : field.decoded && stored(field.decoded);
  return [field.error && h('p.notice.warn', `Failed to decode: ${field.error}`),
    view ? [view, h('details.raw', h('summary.quiet', 'Raw'), stored(field))] : stored(field)];
}
