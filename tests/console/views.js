// What a person does at the console, in each stage of run.py: node views.js STAGE URL [SHOTS]
import assert from 'node:assert/strict';
import {withBrowser} from './browser.js';

const HTML = '<img src=x onerror=alert(1)><script>alert(2)</script>';
const [stage, url, shots] = process.argv.slice(2);

async function searching({page, see, go}) {
  await go('topics/haystack');
  await see('hay 599999');
  await page.keyboard.press('/');
  await page.keyboard.type('needle\n');
  await see(/scanned 5\d\d,\d\d\d records .* remaining/);
  await page.getByRole('button', {name: 'Scan more'}).click();
  await see('a Needle 7');
  await see(/scanned 600,000 records .* search complete/);
  await page.getByLabel('Text').fill('');
  await page.getByLabel('From').selectOption('Offset');
  await page.getByLabel('Offset', {exact: true}).fill('1234');
  await page.keyboard.press('Enter');
  await page.locator('.records > :first-child', {hasText: 'hay 1234'}).waitFor();
  await page.getByLabel('From').selectOption('Time');
  for (const [from, shown] of [['2999-01-01T00:00', 'No records at or after this position.'], ['2001-01-01T00:00', 'hay 0']]) {
    await page.getByLabel('Time', {exact: true}).fill(from);
    await page.getByRole('button', {name: 'Search'}).click();
    await see(shown);
  }
}

async function oddRecords({page, see, go, check}) {
  await go('topics/odd');
  for (const key of ['bytes', 'long', HTML]) await page.locator('.record > summary', {hasText: key}).press('Enter');
  await see(/^0000 {2}01 02/);
  await see(/xEND$/);
  await page.locator('.tree .string', {hasText: HTML}).waitFor();
  await page.locator('.tree .digits', {hasText: '9007199254740993'}).waitFor();
  await check('odd');
  await go('topics/hostile');
  await see(/^Cannot display partition 0, offset 1: decompresses/);
  for (const key of ['before', 'deep']) await page.locator('.record > summary', {hasText: key}).press('Enter');
  await page.locator('.tree .key', {hasText: '__proto__'}).waitFor();
  await page.locator('.opened', {hasText: /\]{100}|1 item/}).waitFor();
  await check('hostile');
  await go('topics/empty');
  await see('No records yet.');
  await page.getByRole('button', {name: 'Produce'}).click();
  await page.keyboard.type('my first record');
  await check('produce');
  await page.getByRole('dialog').getByRole('button', {name: 'Produce'}).click();
  await see('Written to partition 0 at offset 0.');
  await page.locator('.records', {hasText: 'my first record'}).waitFor();
  await go('topics/ledger');
  await see('pending');
}

const STAGES = {
  async schemas({page, see, go, check}) {
    for (const [topic, name, shown] of [
      ['avro', /Avro, schema \d/, ['total: "-1234.50"', 'placed: "2024-02-29T13:00:00.123Z"', 'city: "Zürich"', 'payment: "cash"']],
      ['protobuf', /Protobuf, schema \d/, ['placed: "2024-02-29T13:00:00.123Z"', 'city: "Zürich"', 'status: "PAID"', 'total: "-1234.50"']],
      ['json', /JSON Schema, schema \d/, ['city: "Zürich"']],
    ]) {
      await go(`topics/${topic}`);
      await page.getByRole('heading', {name: topic}).waitFor();
      await page.locator('.record > summary', {hasText: '0 · 0'}).press('Enter');
      await see(name);
      for (const text of ['id: 9007199254740993', `note: "${HTML}"`, ...shown]) await page.locator('.tree', {hasText: text}).first().waitFor();
      await page.getByText('Raw', {exact: true}).last().click();
      await see(/^0000 {2}00 00 00 00/);
      await page.locator('.record[open] .type', {hasText: /^Order$/}).waitFor();
      await check(`decoded-${topic}`);
      await page.getByRole('button', {name: 'Show schema'}).last().click();
      await page.locator('.schema', {hasText: /"Order"|message Order /}).waitFor();
      await check(`schema-${topic}`);
      await page.getByRole('button', {name: 'Close'}).click();
      for (const [filter, result] of [['city', 'Use PATH=VALUE'], ['note=Zürich', 'No matching records.'], ['address.city=Zürich', /^2 shown .* complete/]]) {
        await page.getByLabel('Field').fill(filter);
        await page.keyboard.press('Enter');
        await see(result);
      }
    }
    await go('topics/undecodable');
    await page.locator('.record > summary', {hasText: /unknown.*not decoded/}).press('Enter');
    await see(/Failed to decode: schema 999: .*404/);
    await see(/^0000 {2}00 00 00 03 e7/);
    await check('undecodable');
    await page.getByLabel('Text').fill('2024-02-29');
    await page.keyboard.press('Enter');
    await see(/1 shown .* 2 records could not be decoded/);
  },

  async data(at) {
    const {page, see, go, check} = at;
    await at.measure();
    await searching(at);
    await oddRecords(at);
    await go('topics/orders');
    await page.locator('.record.fresh').first().waitFor();
    await page.getByLabel('Live').uncheck();
    await page.getByLabel('Key', {exact: true}).first().fill('customer-42');
    await page.keyboard.press('Enter');
    // The producer keeps writing, so on a slow machine the matches fill a whole page before the search ends.
    await see(/search complete|^50 shown · scanned/);
    assert.deepEqual([...new Set(await page.locator('summary > .key').allInnerTexts())], ['customer-42']);
    await page.locator('.record > summary').last().click();
    await page.locator('.record > summary').nth(1).click();
    await check('records');
    for (const [path, text] of [['topics', /^600,000$/], ['topics/orders/partitions', /[1-9][\d.]*\/s in/], ['topics/orders/configs', '7 days'],
      ['brokers', 'Metadata quorum'], ['brokers/1', 'Properties file'], ['groups', HTML], [`groups/${encodeURIComponent(HTML)}`, 'unassigned'],
      ['groups/billing', HTML], ['groups/billing', /^[\d.]+ (ms|s|min)$/],
      ['transactions', 'times out after 15 min'], ['', /[1-9][\d.]* KiB\/s in/]]) {
      await go(path);
      await see(text);
      await check(path.replace(/%.*/, 'odd').replaceAll('/', '-') || 'overview');
    }
    await go('transactions');
    await page.getByRole('row', {name: /^stuck 0 Hanging .*abort --topic stuck --partition 0 --start-offset 0 --bootstrap-server /}).waitFor();
  },

  async down({page, see, go, check}) {
    await go('');
    await page.locator('.finding summary', {hasText: /roker 3/}).first().click();
    for (const [path, ...texts] of [['', 'Broker 3 is down', /^Stalled$/, 'copied to broker 3, which is down', /partitions are under-replicated/, 'billing'],
      ['brokers', /^Down$/, /^Reassigning$/, /0 B of .* on broker 3/], ['timeline', 'Broker 3 is down', 'Partition leader counts changed'], ['topics/orders', 'customer-']]) {
      await go(path);
      for (const text of texts) await see(text);
      await check(`down-${path.split('/')[0] || 'overview'}`);
    }
  },

  async traffic({page, see, go, check}) {
    await go('traffic');
    await page.getByRole('row', {name: new RegExp(`^User:ANONYMOUS ${RegExp.escape(HTML)} [1-9]`)}).waitFor();
    await check('traffic');
    await page.getByRole('link', {name: 'Partitions'}).click();
    await page.getByLabel('Sort by').selectOption('In');
    await page.getByRole('row', {name: /^orders 0 [1-9]/}).waitFor();
    await go('brokers');
    await page.locator('.broker .facts', {hasText: /In\s*[1-9].*Data\s*[1-9]/}).waitFor();
    await check('traffic-brokers');
    await go('topics');
    await see('1–50 of 52');
    await page.getByRole('button', {name: 'Size'}).click();
    await page.locator('tbody tr:first-child', {hasText: 'weighty'}).waitFor();
  },

  async reassigning({page, see, go, check}) {
    await go('');
    await see('Partition reassignments');
    await see(/^Reassigning orders$/);
    assert.equal(await page.locator('.balancing progress').count(), 0, 'without the operator, the total is unknown');
    await page.locator('.balancing .facts', {hasText: /Time left\s*[\d.]+ (s|min)/}).waitFor();
    await check('reassigning');
  },

  async waiting({page, see, go, check}) {
    for (const path of ['', 'brokers']) {
      await go(path);
      for (const text of [/^Waiting$/, `RollingRestart: A rolling restart is in progress ${HTML}`, /^1,234$/, /^3.0 GiB$/, 'each rack']) await see(text);
      assert.deepEqual((await page.locator('.balancing').innerText()).match(/copied.*\n.*/gi), ['Copied\n1.0 GiB']);
      assert.equal(await page.locator('.balancing progress').evaluate((bar) => bar.position), 0.25);
      await check(`waiting-${path || 'overview'}`);
    }
  },

  async groups({page, see, go, check}) {
    for (const [path, ...texts] of [['groups', /^Consumer$/, /^Share$/, /^Streams$/, /^Not ready$/], ['groups/billing', 'Target epoch', /^1 partition$/],
      ['groups/workers', 'Start offset', /^2 members$/], ['groups/totals', 'Topology epoch', /^0_0, 1_0$/], ['groups/waiting', /source topics exist: absent$/]]) {
      await go(path);
      for (const text of texts) await see(text);
      await check(`types-${path.replace('/', '-')}`);
    }
    await go('groups/triplets');
    for (const [partition, id] of Object.entries(JSON.parse(process.env.MEMBERS))) {
      await page.getByRole('row', {name: `clicks ${partition} rdkafka 127.0.0.1 ${id}`}).waitFor();
      await page.getByRole('row', {name: new RegExp(`^rdkafka 127.0.0.1 ${id} ${10 ** partition} `)}).waitFor();
    }
  },

  async reader({page, see, go, check}) {
    await go('topics/public');
    await see('Log in to guarded');
    await page.keyboard.type('reader');
    await page.keyboard.press('Tab');
    await page.keyboard.type('wrong\n');
    await see('Incorrect user name or password.');
    await check('login');
    await page.keyboard.type('of-reader\n');
    await see('a public word');
    assert.ok(!await page.getByRole('button', {name: 'Produce'}).isVisible());
    for (const [path, text] of [['', 'require the Describe permission'], ['topics', 'listed'], ['groups', 'readers'], ['traffic', 'totals are hidden'],
      ['brokers', 'require the Describe permission'],
      ['transactions', /unknown, because you lack the Read permission: listed$/], ['transactions', 'Unknown, because not every partition'],
      ['topics/listed', /Failed to fetch records from topic listed: .*uthoriz/]]) {
      await go(path);
      await see(text);
      assert.doesNotMatch(await page.content(), /secret|spies|listed word/);
      await check(`reader-${path.replace('/', '-') || 'overview'}`);
    }
    await page.getByRole('button', {name: 'Log out'}).click();
    await see('Log in to guarded');
  },

  async token({page, see, go, check}) {
    await go('topics');
    await page.getByRole('button', {name: 'Use a token'}).click();
    await page.keyboard.type('wrong\n');
    await see('The brokers do not accept this token.');
    await check('token');
    await page.getByLabel('Token').fill(`Bearer ${process.env.TOKEN} `);
    await page.keyboard.press('Enter');
    await see('orders');
    await see(/^alice/);
  },

  async expiry({page, see, go, check}) {
    await go('topics');
    await page.getByRole('button', {name: 'Use a token'}).click();
    await page.keyboard.insertText(process.env.TOKEN);
    await page.keyboard.press('Enter');
    await see('orders');
    await see('Your session has ended.');
    assert.doesNotMatch(await page.locator('body').innerText(), /orders|alice/);
    await check('ended');
  },

  async many({page, see, go, check, measure}) {
    await measure();
    await see('10,000');
    await go('topics');
    await see('1–50 of 10,000');
    console.log('a key in the filter takes', await page.getByRole('searchbox').evaluate((input) => {
      const began = performance.now();
      input.value = 'team-7.';
      input.dispatchEvent(new Event('input'));
      return input.offsetHeight && Math.round(performance.now() - began);
    }), 'ms');
    await see('1–50 of 250');
    await page.getByRole('button', {name: 'Next'}).click();
    await page.getByRole('row', {name: /events-02007 .* 0 B/}).waitFor();
    await check('many-topics');
    await go('brokers');
    await see('400 of 10,000 partitions');
    await check('many-brokers');
    await go('transactions');
    await see('No transaction is hanging');
  },
};

await withBrowser(url, shots, STAGES[stage]);
