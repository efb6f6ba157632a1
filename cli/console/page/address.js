// @ts-check
// Keeps a view's state in the address, as in #/topics/orders?key=7, so that it survives a reload and can be shared.

const path = () => location.hash.split('?', 1)[0];
const parameters = () => new URLSearchParams(location.hash.slice(path().length));

/** Returns the decoded parts of the path. */
export const pathParts = () => path().slice(2).split('/').map(decodeURIComponent);

/** Returns an empty text if the address lacks the parameter. @param {string} name */
export const parameter = (name) => parameters().get(name) ?? '';

/**
 * Changes the current entry of the history without redrawing the view. An empty value removes its parameter.
 * @param {Record<string, string | number | false | null | undefined>} values
 */
export function setParameters(values) {
  const all = parameters();
  for (const [name, value] of Object.entries(values)) {
    if (value) all.set(name, String(value));
    else all.delete(name);
  }
  history.replaceState(null, '', [path() || '#/', String(all)].filter(Boolean).join('?'));
}
