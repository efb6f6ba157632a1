// A dialog that writes one record.
import {isResponseLost} from './api.js';
import {h, patch} from './dom.js';
import {Encoding} from './encoding.js';

const NEEDS_CONFIRMATION = 428;
const LOST = 'No response arrived. The record may or may not have been written, so producing it again can create a duplicate. Check the topic first.';

// Only the one space after the colon belongs to the format. All other spaces are part of the name or the value.
function headersOf(text) {
  return text.split('\n').filter((line) => line.trim()).map((line) => {
    const colon = line.indexOf(':');
    if (colon < 1) throw Object.assign(new Error(`Invalid header "${line}". Use the format "name: value".`), {status: 400});
    return {key: line.slice(0, colon), value: line.slice(colon + 1).replace(/^ /, '')};
  });
}

// Returns the dialog and the function that opens it. `done(text)` reports where the record was written.
export function produceDialog(life, topic, done) {
  const key = h('input', {placeholder: 'none'});
  const partition = h('input', {type: 'number', min: 0, placeholder: 'automatic'});
  const value = h('textarea', {rows: 7, spellcheck: 'false', autofocus: true});
  const tombstone = h('input', {type: 'checkbox', onchange: () => value.disabled = tombstone.checked});
  const headers = h('textarea', {rows: 2, spellcheck: 'false', placeholder: 'name: value'});
  const send = h('button.primary', 'Produce');
  const refusal = h('', {role: 'alert'});
  const lookup = h('.stack');
  const encodings = {key: new Encoding('Key'), value: new Encoding('Value')};
  let hasLookupFailed = false;

  async function produce(text, confirmRaw) {
    fields.disabled = true;
    patch(refusal, h('p.quiet', 'Writing …'));
    try {
      const at = await life.ask('produce', {topic, key: key.value || null, value: text, headers: headersOf(headers.value),
        partition: partition.value === '' ? null : Number(partition.value),
        keySchema: encodings.key.choice, valueSchema: encodings.value.choice, confirmRaw});
      dialog.close();
      value.disabled = tombstone.checked = false;
      done(`${text === null ? 'Tombstone written' : 'Written'} to partition ${at.partition} at offset ${at.offset}.`);
    } catch (error) {
      // The user may have pressed Escape during a slow request.
      if (dialog.isConnected && !dialog.open) dialog.showModal();
      if (error.status === NEEDS_CONFIRMATION) patch(lookup);
      patch(refusal, error.status !== NEEDS_CONFIRMATION ? h('p.notice.bad', isResponseLost(error) ? LOST : error.message) : h('.notice.warn.confirm', h('p', error.message),
        h('button', {type: 'button', onclick: () => produce(text, true)}, 'Write raw bytes anyway'),
        hasLookupFailed && [' ', h('button', {type: 'button', onclick: findSchemas}, 'Retry schema lookup')]));
    }
    fields.disabled = false;
    if (dialog.open) value.focus();
    send.scrollIntoView({block: 'nearest'});
  }

  function open() {
    dialog.showModal();
    findSchemas();
  }

  async function findSchemas() {
    send.disabled = true;
    patch(refusal);
    patch(lookup, h('p.quiet', 'Looking for schemas …'));
    value.focus();
    const found = await life.ask('produce-schemas', {topic}).catch(({message}) => ({value: {problem: message}}));
    for (const part of ['key', 'value']) encodings[part].offer(found[part]);
    const failed = ['value', 'key'].find((part) => found[part]?.problem);
    hasLookupFailed = Boolean(failed);
    patch(lookup, failed && h('p.notice.warn', `Cannot encode the ${failed} with a schema: ${found[failed].problem}`));
    send.disabled = false;
  }

  function onsubmit(event) {
    event.preventDefault();
    if (tombstone.checked || (encodings.value.choice && value.value.trim() === 'null')) {
      patch(refusal, h('.notice.warn.confirm', h('p', 'A null value is a tombstone, which deletes its key from a compacted topic.'),
        h('button', {type: 'button', onclick: () => produce(null, false)}, 'Write a tombstone')));
      send.scrollIntoView({block: 'nearest'});
    } else {
      produce(value.value, false);
    }
  }
  // A confirmation applies only to the record for which it was requested.
  const oninput = () => refusal.querySelector('.confirm')?.remove();
  const fields = h('fieldset.stack', h('.tools', h('label', 'Key', key), h('label', 'Partition', partition)), encodings.key.element,
    h('label', 'Value', value), h('label.check', tombstone, 'Tombstone'), encodings.value.element, h('label', 'Headers', headers), lookup, refusal,
    h('.pager', h('button', {type: 'button', onclick: () => dialog.close()}, 'Cancel'), send));
  const dialog = h('dialog.roomy', {'aria-label': 'Produce a record'},
    h('form.stack', {onsubmit, oninput}, h('h2.name', `Produce to ${topic}`), fields));
  return {dialog, open};
}
