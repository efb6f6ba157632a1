// The time zone, ACLs, backups and offset resets, for admin_stage.py: node admin_views.js STORY URL [SHOTS]
import assert from 'node:assert/strict';
import {readFile} from 'node:fs/promises';
import {act, withBrowser} from './browser.js';

const HTML = '<img src=x onerror=alert(1)><script>alert(2)</script>';
const [story, url, shots] = process.argv.slice(2);

const press = (page, name) => page.getByRole('button', {name, exact: true}).click();
const seeRow = (page, name) => page.getByRole('row', {name}).first().waitFor();

async function logIn({page, go}, user, password = `of-${user}`) {
  await go('acls');
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill(password);
  await press(page, 'Log in');
}

async function acls({page, see, check}) {
  await see('Only 5,000 of 6,008 ACLs are listed.');
  await see(`User:${HTML}`);
  await check('acls');
  await page.getByLabel('Resource name').fill('team-999.orders');
  await press(page, 'Search');
  await seeRow(page, /^User:team-999 Allow Read team-999\. Topic · Prefixed$/);
  assert.equal(await page.locator('tbody tr').count(), 1);
  await page.getByLabel('Resource name').fill('secret ');
  for (const principal of ['alice ', 'system:serviceaccount:shop:api']) {
    await page.getByLabel('Principal').fill(principal);
    await press(page, 'Search');
    await page.getByRole('row').filter({hasText: 'User:'}).nth(1).waitFor({state: 'detached'});
    await seeRow(page, `User:${principal.trim()} Deny Read secret`);
  }
  await page.reload();
  await seeRow(page, 'User:system:serviceaccount:shop:api Deny Read secret');
}

async function resetAndUndo({page, see, go, check}) {
  await go(`groups/${encodeURIComponent(HTML)}`);
  await page.getByRole('link', {name: 'Reset offsets'}).click();
  await page.getByLabel('Reset to').selectOption('Latest');
  await press(page, 'Preview');
  await seeRow(page, /^orders 2 – 5 Skips up to 5 records/);
  await see('The group will skip up to 11 records');
  await page.getByLabel('Reset to').selectOption('Time');
  await page.getByLabel('Time in America/St_Johns').fill('2001-01-01T00:00');
  await press(page, 'Preview');
  await seeRow(page, /^orders 0 4 0 Repeats 4 records/);
  await page.getByLabel('Reset to').selectOption('Shift by');
  assert.equal(await page.getByRole('button', {name: /^Reset/}).count(), 0, 'an edit discards the preview');
  await page.getByLabel('Records').fill('3');
  await press(page, 'Preview');
  await seeRow(page, /^orders 2 – – Left out/);
  await see('The group will skip 3 records');
  await check('reset-preview');
  await press(page, 'Reset 2 partitions');
  await see('Reset 2 of 3 partitions.');
  await page.getByText('Previous offsets as CSV').click();
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', {name: 'Download'}).click()]);
  assert.equal(await readFile(await download.path(), 'utf8'), 'orders,0,4\n');
  await check('reset-result');
  await page.getByRole('link', {name: HTML}).click();
  await page.getByRole('link', {name: 'Reset offsets'}).click();
  await press(page, 'Preview an undo');
  await seeRow(page, /^orders 0 7 4 Repeats 3 records/);
  await press(page, 'Reset 1 partition');
  await see('Reset 1 of 1 partition.');
}

async function refusals({page, see, go}) {
  await page.getByLabel('Reset to').selectOption('Latest');
  await page.getByLabel('Topic').fill('orders:0,1');
  await press(page, 'Preview');
  await see('The group will skip');
  // Another tab applies the same preview first.
  const [request] = await Promise.all([page.waitForRequest('**/api/reset'),
    page.route('**/api/reset', (route) => route.fetch().then(() => route.continue()), {times: 1}).then(() => press(page, 'Reset 2 partitions'))]);
  assert.equal((await request.response()).status(), 409);
  await see('Nothing was reset, because orders-0 has changed since the preview.');
  await go('groups/busy/reset');
  await page.getByRole('link', {name: 'busy'}).waitFor();
  await press(page, 'Preview');
  await see('has 1 active member');
}

// This follows resetAndUndo(), which has reset another group twice.
async function undosAndLongRefusal({page, see, go}) {
  await go('groups/wide/reset');
  await page.getByRole('link', {name: 'wide'}).waitFor();
  await press(page, 'Preview');
  await see('The group will skip');
  await act('paste', `penstock groups delete wide --bootstrap-server ${process.env.BOOTSTRAP}`);
  await press(page, 'Reset 60 partitions');
  const {y} = await page.getByText('The group does not exist.').boundingBox();
  assert.ok(y > 0 && y < page.viewportSize().height, `the refusal is at ${y}`);

  await go('groups/others/reset');
  await page.getByRole('link', {name: 'others'}).waitFor();
  await press(page, 'Preview');
  await press(page, 'Reset 1 partition');
  await page.getByText('Reset 1 of 1 partition.').waitFor();
  await page.getByText('Previous offsets as CSV').click();
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', {name: 'Download'}).click()]);
  assert.match(download.suggestedFilename(), /^others-offsets-\d{8}T\d{6}Z\.csv$/);
  await go(`groups/${encodeURIComponent(HTML)}/reset`);
  await page.getByRole('link', {name: HTML}).waitFor();
  assert.deepEqual(await page.locator('.saved pre').allTextContents(), ['orders,0,7\n', 'orders,0,4\n']);
}

async function abortTransaction({page, see, go}) {
  await go('transactions');
  const command = await page.getByRole('row', {name: "month's end"}).locator('code').innerText();
  assert.match(command, /forceTerminateTransaction .* --command-config client.properties$/);
  await act('paste', command);
  await see('No transaction is hanging');
}

// The user `rotated` may describe the cluster, and so list all groups, but describe none.
async function secondTab({page, see, go, check}) {
  const other = await page.context().newPage();
  await other.goto(url);
  await press(other, 'Log out');
  await logIn({page: other, go: () => {}}, 'rotated', 'next');
  await other.locator('#who', {hasText: 'rotated'}).waitFor();
  await other.close();
  await page.locator('#who', {hasText: 'rotated'}).waitFor();
  await go('groups/busy');
  await see('you are not authorized to describe this group');
  assert.doesNotMatch(await page.locator('main').innerText(), /no committed offsets|no active members/i);
  await check('group-not-authorized');
}

const STORIES = {
  async guarded(at) {
    const {page, see, go, check} = at;
    await logIn(at, 'admin');
    await acls(at);
    await go('backups');
    await seeRow(page, /^first Completed/);
    await see('Topic secret is restored as public-copy.');
    await check('backups');
    await resetAndUndo(at);
    await undosAndLongRefusal(at);
    await refusals(at);
    await abortTransaction(at);
    await secondTab(at);
    await press(page, 'Log out');
    await logIn(at, 'reader');
    await see('Viewing ACLs requires the Describe permission');
    await go('backups');
    await see('Viewing backups and restores requires the Describe permission');
    await go('groups/readers/reset');
    await press(page, 'Preview');
    await press(page, 'Reset 2 partitions');
    await see(/Reset 1 of 2 partitions.*Topic authorization failed/);
    await seeRow(page, /^listed 0 1 0 Failed$/);
    await check('reset-partial');
  },

  async bare({page, see, go}) {
    for (const [path, text] of [['acls', 'has no authorizer'], ['backups', 'has no object storage'], ['groups/billing/reset', 'is read-only, so'],
      ['groups/billing', 'Committed offset']]) {
      await go(path);
      await see(text);
    }
    assert.equal(await page.getByRole('link', {name: 'Reset offsets'}).count(), 0);
  },

  async deployed({page, see, go, check}) {
    await go('backups');
    await see(/^Times are in America\/St_Johns \(UTC-0[23]:30\)$/);
    await seeRow(page, /^nightly-0 Pinned Completed 2026-01-01 23:34:05 Passed 12 4 3.0 GiB/);
    for (const text of ['Only the newest 1,000 of 2,500 backups', '1–50 of 1,000', HTML, 'Whole cluster']) await see(text);
    await check('backups-many');
  },
};

await withBrowser(url, shots, STORIES[story], {timezoneId: 'America/St_Johns'});
