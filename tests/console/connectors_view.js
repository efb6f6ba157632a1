// The Connectors view, for connectors_stage.py: node connectors_view.js STORY URL [SHOTS]
import assert from 'node:assert/strict';
import {withBrowser} from './browser.js';

const HTML = '<img src=x onerror=alert(1)><script>alert(2)</script>';
const [url, shots] = process.argv.slice(3);

await withBrowser(url, shots, async ({page, see, go, check}) => {
  await go('connectors');
  await see('the state that the workers last reported');
  await see(/connect-cluster-status is unknown.*at most 16 MiB/);
  assert.deepEqual(await page.locator('td:first-child > .name').allTextContents(), [HTML, 'orders', 'flapping', 'archive']);
  assert.deepEqual(await page.locator('td .pill').allTextContents(), ['Failed', 'Task failed', 'Unknown', 'Running']);
  await see('Task 1 failed on 10.0.0.2:8083');
  await see('Root cause: java.net.ConnectException: Connection refused');
  await check('connectors');
  await page.getByRole('button', {name: 'Show trace'}).first().click();
  await see(`Caused by: ${HTML}`);
  await page.getByRole('button', {name: 'Close'}).click();
  await page.getByLabel('Filter connectors').fill('refused');
  await page.getByRole('button', {name: 'Show trace'}).click();
  await see('ErrorHandler.java:67');
  await check('connector-trace');
});
