// Elements from values. Text is only ever a text node: nothing here, or anywhere in the page, parses HTML.

const HANDLERS = ['onclick', 'oninput', 'onchange', 'onsubmit', 'ontoggle'];

const nodes = (children) => children.flat(Infinity).filter((child) => child != null && child !== false && child !== '')
  .map((child) => child instanceof Node ? child : document.createTextNode(child));

// h('a.quiet', {href}, 'text', [more]); the attributes may be left out.
export function h(what, ...children) {
  const [tag, ...classes] = what.split('.');
  const element = document.createElement(tag || 'div');
  if (classes.length) element.className = classes.join(' ');
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (HANDLERS.includes(name)) element[name] = value;
    else if (value != null && value !== false) element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...nodes(children));
  return element;
}

// Makes `parent` hold `children` by changing what differs, so that focus, selection and scrolling outlast a refresh.
export function patch(parent, ...children) {
  const wanted = nodes(children);
  wanted.forEach((next, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(next);
    else if (old.nodeName !== next.nodeName) old.replaceWith(next);
    else if (old instanceof Element) morph(old, next);
    else if (old.data !== next.data) old.data = next.data;
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function morph(old, next) {
  for (const name of old.getAttributeNames()) {
    if (!next.hasAttribute(name) && name !== 'open') old.removeAttribute(name);
  }
  for (const {name, value} of next.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  for (const name of HANDLERS) old[name] = next[name];
  patch(old, [...next.childNodes]);
}

// href('topics', name, 'records') is the address of that view.
export const href = (...parts) => '#/' + parts.map(encodeURIComponent).join('/');
