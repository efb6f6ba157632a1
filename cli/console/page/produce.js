// A dialog that writes one record.
import {h, patch} from './dom.js';

function headersOf(text) {
  return text.split('\n').filter((line) => line.trim()).map((line) => {
    const colon = line.indexOf(':');
    if (colon < 1) throw new Error(`Invalid header "${line}". Use the format "name: value".`);
    return {key: line.slice(0, colon).trim(), value: line.slice(colon + 1).trim()};
  });
}

// `done(text)` is told where the record went.
export function produceDialog(life, topic, done) {
  const key = h('input', {placeholder: 'none'});
  const partition = h('input', {type: 'number', min: 0, placeholder: 'automatic'});
  const value = h('textarea', {rows: 7, spellcheck: 'false', autofocus: true});
  const headers = h('textarea', {rows: 2, spellcheck: 'false', placeholder: 'name: value'});
  const send = h('button.primary', 'Produce');
  const refusal = h('', {role: 'alert'});
  async function onsubmit(event) {
    event.preventDefault();
    send.disabled = true;
    try {
      const at = await life.ask('produce', {topic, key: key.value || null, value: value.value, headers: headersOf(headers.value),
        partition: partition.value === '' ? null : Number(partition.value)});
      patch(refusal);
      dialog.close();
      done(`Written to partition ${at.partition} at offset ${at.offset}.`);
    } catch (error) {
      patch(refusal, h('p.notice.bad', error.message));
    }
    send.disabled = false;
  }
  const dialog = h('dialog', {'aria-label': 'Produce a record'}, h('form.stack', {onsubmit}, h('h2.name', `Produce to ${topic}`),
    h('.tools', h('label', 'Key', key), h('label', 'Partition', partition)), h('label', 'Value', value), h('label', 'Headers', headers), refusal,
    h('.pager', h('button', {type: 'button', onclick: () => dialog.close()}, 'Cancel'), send)));
  return dialog;
}
