// The Connectors view, for connectors_stage.py: node connectors_view.js STORY URL [SHOTS]
import assert from 'node:assert/strict';
import {withBrowser} from './browser.js';

const HTML = '<img src=x onerror=alert(1)><script>alert(2)</script>';
const [url, shots] = process.argv.slice(3);

await withBrowser(url, shots, async ({page, see, go, check}) => {
  await go('connectors');
  await see('the state that the workers last reported');
  await see(/connect-cluster-status is unknown.*at most 16 MiB/);
  assert.deepEqual(await page.locator('td:first-child > .name').allTextContents(), ['real', HTML, 'orders', 'orphan', 'flapping', 'archive']);
  assert.deepEqual(await page.locator('td .pill').allTextContents(), ['Task failed', 'Failed', 'Task failed', 'Task failed', 'Unknown', 'Running']);
  await see('Task 1 failed on 10.0.0.2:8083');
  await see('Root cause: java.net.ConnectException: Connection refused');
  await check('connectors');
  await see(/Root cause: java.nio.file.NoSuchFileException: .*missing.txt/);
  for (const [connector, trace] of [['real', 'Lines$Reader.poll'], [HTML, `Caused by: ${HTML}`], ['orphan', 'no status record']]) {
    await page.getByRole('row').filter({has: page.getByText(connector, {exact: true})}).getByRole('button', {name: 'Show trace'}).click();
    await page.getByRole('dialog').getByText(trace).waitFor();
    await page.getByRole('button', {name: 'Close'}).click();
  }
  await page.getByLabel('Filter connectors').fill('refused');
  await page.getByRole('button', {name: 'Show trace'}).click();
  await see('ErrorHandler.java:67');
  await check('connector-trace');
});
