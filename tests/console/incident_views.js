// What the console says during faults, for incidents_stage.py: node incident_views.js STORY URL [SHOTS]
import assert from 'node:assert/strict';
import {act, withBrowser} from './browser.js';

const [url, shots] = process.argv.slice(3);

const press = (page, name) => page.getByRole('button', {name, exact: true}).click();
const seeFact = (page, text) => page.locator('.facts > div', {hasText: text}).waitFor();
const listed = (page) => page.locator('.records .record');

async function openTopic({page, go}, topic) {
  await go(`topics/${topic}`);
  await page.getByRole('heading', {name: topic}).waitFor();
  await page.getByText(/^\d+ shown/).waitFor();
}

async function search(page, label, text) {
  await page.getByLabel(label, {exact: true}).first().fill(text);
  await press(page, 'Search');
}

async function backups({page, see, go, check}) {
  await act('back_up');
  await go('');
  await seeFact(page, /^StatusReachable .* ago$/);
  await seeFact(page, /^Last backup.* ago$/);
  await act('fail_verification');
  await go('backups');
  await page.locator('.pill.bad', {hasText: 'Verification failed'}).waitFor();
  await seeFact(page, /^Last completed backup–$/);
  assert.equal(await page.locator('.pill.good').count(), 0);
  await check('verification-failed');
  await act('delete_backup');
  await go('');
  await seeFact(page, /^Last backupNone$/);
  await see('All brokers are up and in sync');
}

async function storedValues(at) {
  const {page, see, check} = at;
  await openTopic(at, 'values');
  const open = async (offset) => {
    const record = listed(page).filter({hasText: `0 · ${offset}`});
    await record.locator('> summary').click();
    await record.locator('.part').first().waitFor();
    return record;
  };
  const lines = async (offset) => (await open(offset)).locator('.children > div').allInnerTexts();
  assert.deepEqual(await lines(1), ['name: "Anna  Meier"', 'code: "AB    12"']);
  assert.equal(await page.locator('.record[open] > summary > .value').innerText(), '{"name":"Anna  Meier","code":"AB    12"}');
  assert.deepEqual(await lines(2), ['amount: 1', 'amount: 2']);
  assert.deepEqual(await lines(3), ['z: 1', '20: "b"', '3: "a"']);
  await open(5);
  await see(/^0000 {2}ed a0 80 41 42/);
  await check('stored-values');

  await search(page, 'Field', 'items[0].sku=S7');
  await page.locator('#trouble', {hasText: 'items.sku'}).waitFor();
  await search(page, 'Field', '$.n=7');
  await see(/^1 shown .* search complete/);
  await page.getByLabel('Field').fill('');
  await search(page, 'Text', 'Müller');
  const match = await open(0);
  await see('"Müller"');
  await match.getByText('Raw', {exact: true}).click();
  assert.equal(await match.locator('pre').innerText(), String.raw`{"customer": {"name": "M\u00fcller", "city": "\u5927\u962a"}}`);
}

// This continues with the search and the open record of storedValues().
async function address({page, see, go}) {
  const isRestored = async () => {
    await page.locator('.linked .record[open] .tree', {hasText: 'Müller'}).waitFor();
    await see(/^1 shown .* search complete/);
    assert.equal(await page.getByLabel('Text').inputValue(), 'Müller');
  };
  await page.reload();
  await isRestored();
  await page.getByRole('navigation', {name: 'Views'}).getByRole('link', {name: 'Topics'}).click();
  await press(page, 'Name');
  await press(page, /^Name/);
  await page.getByLabel('Filter topics').fill('or');
  await page.reload();
  await page.locator('th[aria-sort=descending]', {hasText: 'Name'}).waitFor();
  assert.deepEqual(await page.locator('td > .name').allInnerTexts(), ['reborn', 'orders']);
  await page.goBack();
  await isRestored();
  await go('topics/values?from=Time&time=2001-01-01T03:30:00.000Z&record=0:99');
  await see('Partition 0 has no record at offset 99.');
  assert.equal(await page.getByLabel('Time', {exact: true}).inputValue(), '2001-01-01T00:00');
}

async function live(at) {
  const {page, see} = at;
  await openTopic(at, 'busy');
  await search(page, 'Key', 'wanted');
  await see(/^1 shown .* search complete/);
  await act('flood');
  await see(/^7 shown · scanned 60,007 records .* search complete/);
  assert.deepEqual(await listed(page).locator('.value').allInnerTexts(), [...Array(6).fill('new'), 'old']);
  await act('flood_with_matches');
  await see(/Live is behind by \d+ records/);
  await see(/^907 shown .* search complete/);

  // The responses have no offsets, as for a partition without a leader.
  await page.route('**/api/topic', async (route) => {
    const topic = await (await route.fetch()).json();
    await route.fulfill({json: {...topic, partitions: topic.partitions.map((one) => ({...one, endOffset: null}))}});
  });
  await at.go('topics/reborn?text=life');
  await see('Nothing was found so far, but 1 partition could not be read.');
  await page.unrouteAll({behavior: 'wait'});
  await see(/^3 shown .* search complete/);
  await act('recreate_topic');
  await see('second life');
  assert.equal(await listed(page).count(), 1);
}

async function tiered(at) {
  const {page, see} = at;
  await act('fill_tiered');
  await openTopic(at, 'tiered');
  await page.route('**/api/records', (route) => route.fulfill({status: 503, body: 'The store is slow.'}), {times: 1});
  await search(page, 'Text', 'needle');
  await see('The store is slow.');
  // Live runs after each refresh of the topic.
  for (let refresh = 0; refresh < 2; ++refresh) await page.waitForResponse('**/api/topic');
  assert.equal(await page.locator('#trouble').innerText(), 'The store is slow.');
  await press(page, 'Try again');
  await see(/^1 shown · scanned 5,000 records .* search complete/);
  await page.locator('#trouble').waitFor({state: 'hidden'});
}

async function produce(at) {
  const {page, see, check} = at;
  const dialog = page.getByRole('dialog');
  await openTopic(at, 'written');
  await press(page, 'Produce');
  await dialog.getByLabel('Key').fill('k');
  await dialog.getByLabel('Headers').fill(' padded :  value ');
  await page.route('**/api/produce', (route) => route.fetch().then(() => route.abort()), {times: 1});
  await press(dialog, 'Produce');
  await see('producing it again can create a duplicate');
  await dialog.getByLabel('Tombstone').check();
  await press(dialog, 'Produce');
  await check('tombstone');
  await press(dialog, 'Write a tombstone');
  await see('Tombstone written to partition 0 at offset 1.');
  const record = listed(page).filter({hasText: '0 · 1'});
  assert.equal(await record.locator('.value').innerText(), 'null');
  await record.locator('> summary').click();
  assert.equal(await record.locator('.header').textContent(), ' padded :  value ');
}

async function resetWhileCoordinatorMoves({page, see, go}) {
  await go('groups/audit/reset');
  await page.getByLabel('Reset to').selectOption('Offset');
  await act('start_moving_coordinator');
  let offset = 0;
  // Each preview shows what the reset before it has committed.
  for (; offset < 5 || await act('count_moves') < 6; ++offset) {
    assert.ok(offset < 60, 'the coordinator moves');
    await page.getByLabel('Offset', {exact: true}).fill(String(offset + 1));
    await press(page, 'Preview');
    await see('The group will skip 6 records and consume 0 records again.');
    await press(page, 'Reset 6 partitions');
    await page.getByRole('heading', {name: 'Preview'}).waitFor({state: 'detached'});
    assert.equal(await page.getByRole('status').first().innerText(), 'Reset 6 of 6 partitions.');
  }
  await act('stop_moving_coordinator');
  await go('groups/audit');
  await seeFact(page, new RegExp(`^Lag${600 - 6 * offset}$`));
}

async function unavailableStore({page, go}) {
  await act('remove_store');
  await go('');
  await seeFact(page, /^StatusFailing$/);
  await seeFact(page, /^Last backupUnknown/);
}

async function failedRefresh({page, see, go}) {
  await go('topics');
  const color = () => page.locator('.pill.good').first().evaluate((pill) => getComputedStyle(pill).color);
  const green = await color();
  await page.route('**/api/topics', (route) => route.abort());
  await see('The current state is unknown. This view was last updated at');
  assert.notEqual(await color(), green);
  await page.unroute('**/api/topics');
}

async function lostQuorum({page, see, go, check}) {
  const killed = await act('lose_quorum');
  await go('');
  await page.locator('.verdict.bad', {hasText: `Brokers ${killed.join(', ')} are down`}).waitFor();
  await see('The metadata quorum has no leader');
  await seeFact(page, /^Brokers up1 of 3$/);
  await check('lost-quorum');
  await go('topics');
  await page.getByRole('row', {name: /^orders (Unknown|Under-replicated|Below min ISR|Offline)/}).waitFor();
  assert.equal(await page.locator('.pill.good').count(), 0);
  await go('timeline');
  for (const id of killed) await see(`Broker ${id} is down`);
}

await withBrowser(url, shots, async (at) => {
  for (const story of [backups, storedValues, address, live, tiered, produce, resetWhileCoordinatorMoves, unavailableStore, failedRefresh, lostQuorum]) {
    await story(at);
  }
}, {timezoneId: 'America/St_Johns'});
