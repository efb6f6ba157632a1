// Chromium, and what is asked of every view: no error, nothing serious for axe-core, nothing wider than the screen.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createRequire} from 'node:module';
import {cpus} from 'node:os';
import {createInterface} from 'node:readline';
import {chromium} from 'playwright-core';

const axe = createRequire(import.meta.url)('axe-core');
const LOOKS = [[1440, 'light'], [1440, 'dark'], [390, 'dark'], [390, 'light']];
const PAGE_BYTES_MAX = 300e3;

// Chromium's start and the filling of the cluster keep two cores busy for seconds, and are not the page's time.
async function untilAtRest() {
  const idleMs = () => cpus().reduce((sum, {times}) => sum + times.idle, 0) / cpus().length;
  for (let tries = 0; tries < 20; ++tries) {
    const before = idleMs();
    await new Promise((resume) => setTimeout(resume, 250));
    if (idleMs() - before > 200) return;
  }
}

// Calls a method of the stage's actions in run.py, and returns its result.
export async function act(name, ...values) {
  const lines = createInterface({input: process.stdin});
  console.log(`act ${JSON.stringify([name, ...values])}`);
  const [line] = await once(lines, 'line');
  lines.close();
  return JSON.parse(line);
}

export async function withBrowser(url, shots, story, options = {}) {
  const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--disable-gpu']});
  const context = await browser.newContext({viewport: {width: 1440, height: 900}, reducedMotion: 'reduce', ignoreHTTPSErrors: true, ...options});
  context.setDefaultTimeout(30000);
  const page = await context.newPage();
  const faults = [];
  page.on('pageerror', (error) => faults.push(error.stack));
  page.on('dialog', (dialog) => faults.push('a script has run') && dialog.dismiss());
  page.on('console', (message) => message.type() === 'error' && !message.text().includes('Failed to load resource') && faults.push(message.text()));
  await page.addInitScript(() => new MutationObserver((changes, observer) => {
    if (!document.querySelector('.verdict')) return;
    observer.disconnect();
    requestAnimationFrame(() => globalThis.firstViewMs = performance.now());
  }).observe(document, {childList: true, subtree: true}));

  const see = (text) => page.getByText(text).locator('visible=true').first().waitFor();
  const go = (path) => page.goto(`${url}/#/${path}`);
  async function look(width, colorScheme) {
    await page.setViewportSize({width, height: width > 800 ? 900 : 844});
    await page.emulateMedia({colorScheme});
  }

  async function check(name) {
    if (!await page.evaluate(() => 'axe' in globalThis)) await page.evaluate(axe.source);
    for (const [index, [width, scheme]] of (shots ? LOOKS : LOOKS.slice(0, 1)).entries()) {
      await look(width, scheme);
      if (shots) await page.screenshot({path: `${shots}/${name}-${width}-${scheme}.png`});
      if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) faults.push(`${name} is wider than ${width} px`);
      if (index % 2) continue;  // Each width and each scheme once.
      const {violations} = await page.evaluate(() => axe.run({resultTypes: ['violations'], preload: false}));
      for (const {id, impact, nodes} of violations) faults.push(`${name} ${width} ${scheme}: ${impact} ${id}: ${nodes[0].html.slice(0, 150)}`);
    }
    await look(...LOOKS[0]);
    assert.equal(await page.locator('main img, main script').count(), 0, `${name}: HTML stays text`);
  }

  // From asking for the page to the frame with the verdict; nothing is cached. A busy machine is slower: it is told, not asserted.
  async function measure() {
    const times = [];
    for (let round = 0; round < 10; ++round) {
      await page.goto('about:blank');
      await untilAtRest();
      await go('');
      times.push(Math.round(await (await page.waitForFunction(() => globalThis.firstViewMs)).jsonValue()));
    }
    for (const view of ['brokers', 'topics', 'traffic', 'groups', 'transactions', 'connectors', 'acls', 'backups', 'timeline']) await page.evaluate((name) => void import(`./${name}.js`), view);
    await page.waitForFunction(() => performance.getEntriesByType('resource').some((entry) => entry.name.endsWith('/scan.js')));
    const size = await page.evaluate(() => performance.getEntries().filter((entry) => !entry.name.includes('/api/'))
      .reduce((sum, entry) => sum + (entry.decodedBodySize ?? 0), 0));
    console.log(`first view after ${times.join(', ')} ms; the page with all its views has ${size} bytes`);
    assert.ok(size > 0 && size <= PAGE_BYTES_MAX);
  }

  try {
    await story({page, see, go, check, measure});
  } catch (error) {
    faults.push(`${error.stack}\n${await page.locator('main').innerText()}`.slice(0, 3000));
  }
  await browser.close();
  assert.ok(!faults.length, faults.join('\n'));
}
