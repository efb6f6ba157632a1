// The Produce dialog, for schemas_stage.py: node produce_view.js STORY URL [SHOTS]
import {withBrowser} from './browser.js';

const [story, url, shots] = process.argv.slice(2);
const orders = JSON.parse(process.env.ORDERS);

// The offsets that the stories expect show that a rejected record was not written.
await withBrowser(url, shots, async ({page, see, go, check}) => {
  const dialog = page.getByRole('dialog');
  const confirm = dialog.getByRole('button', {name: 'Write raw bytes anyway'});
  const input = (name) => dialog.getByRole('textbox', {name, exact: true});
  async function open(topic) {
    await go(`topics/${topic}`);
    await page.getByRole('heading', {name: topic}).waitFor();
    await page.getByRole('button', {name: 'Produce'}).click();
  }
  async function produce(value) {
    await input('Value').fill(value);
    await dialog.getByRole('button', {name: 'Produce'}).click();
  }

  async function encoding() {
    for (const [topic, key, offset] of [['avro', '"order-1"', 3], ['protobuf', '{"id": -7}', 4], ['json', 'plain', 3], ['bare', '', 1]]) {
      const order = orders[topic] ?? orders.avro;
      await open(topic);
      await input('Key').fill(key);
      if (topic === 'protobuf') await dialog.getByLabel('Value message').selectOption('shop.Order');
      await produce(order.replace(/"id": \d+/, '"id": "seven"'));
      await see(/Nothing was written. Failed to encode the value: field id: /);
      await check(`mismatch-${topic}`);
      await produce(order);
      await see(`Written to partition 0 at offset ${offset}.`);
    }
    await open('bare');
    await dialog.getByText('shop.Order, from a schema file').click();
    await dialog.getByLabel('Value encoding').selectOption('Raw text');
    await produce('text');
    await see('values have a schema, from a schema file');
    await check('confirm-raw');
    await input('Value').fill('edit');
    await confirm.waitFor({state: 'detached'});
    await produce('edited');
    await confirm.click();
    await see('Written to partition 0 at offset 2.');
    await open('avro');
    await input('Key').fill('"order-1"');
    await page.route('**/api/produce', async (route) => {
      await page.keyboard.press('Escape');
      await dialog.waitFor({state: 'hidden'});
      await route.continue();
    }, {times: 1});
    await produce('{');
    await see('invalid JSON');
    await page.route('**/api/produce-schemas', (route) => route.abort(), {times: 1});
    await open('bare');
    await produce('null');
    await dialog.getByRole('button', {name: 'Retry schema lookup'}).click();
    await produce('null');
    await dialog.getByRole('button', {name: 'Write a tombstone'}).click();
    await see('Tombstone written to partition 0 at offset 3.');
    await open('undecodable');
    await see('keywords are not checked: "isPrime"');
    await dialog.getByText('from subject undecodable-value').click();
    await see('"maximum": 9007199254740993');
  }

  async function outage() {
    await open('avro');
    await see(/Cannot encode the value with a schema: .*registry is unavailable/);
    await produce('text');
    await see('values may have a schema');
    await check('registry-down');
    await confirm.click();
    await see('Written to partition 0 at offset 4.');
  }

  await {encoding, outage}[story]();
});
