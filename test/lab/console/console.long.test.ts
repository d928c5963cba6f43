import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import { NO_BROWSER, openBrowser, refresh } from '../../../lab/console/browser.ts';
import { type DeployedConsole, deployConsole } from './deployed-console.ts';

function textOf(locator: Locator): Promise<string> {
  return locator.textContent().then((text) => text ?? '');
}

describe('the dashboard of a deployed cluster, in a browser', { skip: NO_BROWSER }, () => {
  let deployed: DeployedConsole;
  let browser: Browser;
  let page: Page;
  const complaints: string[] = [];

  before(async () => {
    browser = await openBrowser();
    deployed = await deployConsole(2);
    page = await browser.newPage({ viewport: { width: 1280, height: 1100 } });
    page.on('console', (message) => {
      if (message.type() === 'error') complaints.push(message.text());
    });
    page.on('pageerror', (error) => complaints.push(String(error)));
  });
  after(async () => {
    await browser?.close();
    await deployed?.stop();
  });

  const button = (name: string) => page.locator('.es-top button', { hasText: name });
  const headline = (text: RegExp) => page.locator('.es h2', { hasText: text }).waitFor();

  async function press(name: string, answer: 'Yes' | 'Cancel'): Promise<string> {
    await button(name).click();
    const dialog = page.locator('dialog[open]');
    const question = await textOf(dialog.locator('p'));
    await dialog.getByRole('button', { name: answer }).click();
    return question;
  }

  it('shows the map of zones with the leader, and the graphs', async () => {
    await page.goto(deployed.address);
    await headline(/Healthy/);
    assert.deepEqual(await page.locator('.es-zone > h3').allInnerTexts(), ['us-east-1a', 'us-east-1b', 'us-east-1c']);
    assert.deepEqual(await page.locator('.es-leader').allInnerTexts(), ['leader']);
    assert.equal(await page.locator('.es-tile').count(), 5);
    const titles = await page.locator('.widget.graph > h2').allInnerTexts();
    assert.ok(titles.includes('Healthy managers') && titles.includes('Quorum margin'), titles.join());
    assert.equal(await page.locator('cwdb-action').count(), 0, 'actions are no part of the picture');
  });

  it('does nothing when the viewer cancels the question', async () => {
    const before = await deployed.store.events(100);
    assert.match(
      await press('Reconcile now', 'Cancel'),
      /check and repair the cluster demo now, instead of within the next minute\?/,
    );
    assert.deepEqual(
      (await deployed.store.events(100)).filter(({ name }) => name === 'reconcile'),
      before.filter(({ name }) => name === 'reconcile'),
    );
  });

  it('runs a pass of the controller, and logs the event with the id of the request', async () => {
    await press('Reconcile now', 'Yes');
    await page.locator('.es-notice', { hasText: /\d\d:\d\d:\d\d The controller checked .* found nothing/ }).waitFor();
    await refresh(page);
    await page.locator('.es-lines tr', { hasText: /checked on request.*found nothing/ }).waitFor();
    const event = (await deployed.store.events(20)).find(({ name }) => name === 'reconcile');
    const [, request] = /^requested a pass \(by console, request ([0-9a-f-]{36})\)$/.exec(event?.reason ?? '') ?? [];
    assert.ok(request !== undefined, event?.reason);
    const invocation = deployed.lab.journal.list().find(({ requestId }) => requestId === request);
    assert.match(invocation?.functionName ?? '', /ConsoleOrders/);
    const lines = page.locator('.es-lines tr', { hasText: 'requested a pass' });
    assert.equal(await lines.count(), 0, 'the history leaves out the request, because a pass is no repair');
  });

  it('pauses the controller by keyboard with the given reason, and resumes it', async () => {
    await page.locator('.es input[name=reason]').fill('moving <b>the</b> disks');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.locator('dialog[open]').getByRole('button', { name: 'Yes' }).click();
    await headline(/Repairs are paused/);
    assert.match(await textOf(page.locator('.es-finding')), /by a dashboard user .*: moving <b>the<\/b> disks/);
    const line = page.locator('.es-lines tr', { hasText: 'moving <b>the</b> disks (by' });
    assert.match(await textOf(line.first()), /\(by a dashboard user\)/);
    const { records } = await deployed.store.load();
    assert.equal(records.pause?.reason, 'moving <b>the</b> disks');
    await press('Resume', 'Yes');
    await headline(/Healthy|Changing|Degraded/);
    assert.equal((await deployed.store.load()).records.pause, undefined);
  });

  it('shows a missing manager in its place, and a whole cluster after the repair', async () => {
    const { ec2 } = deployed.lab.region;
    const victim = ec2.instances().find(({ privateIp }) => privateIp === '10.42.0.10');
    assert.ok(victim !== undefined);
    await ec2.powerCut(victim.instanceId);
    const place = page.locator('.es-tile:has(> b > code:text-is("10.42.0.10"))');
    const refreshed = async (wanted: () => Promise<boolean>): Promise<void> => {
      for (let look = 0; look < 60; look += 1) {
        await refresh(page);
        if (await wanted()) return;
      }
      assert.fail(await textOf(page.locator('.es')));
    };
    await refreshed(async () => !/\bhealthy/.test(await textOf(place)));
    await refreshed(async () => (await textOf(page.locator('.es h2'))).includes('Healthy'));
    assert.match(await textOf(place), /\bhealthy/);
    assert.ok(!(await textOf(place)).includes(victim.instanceId));
  });

  it('has a dark theme', async () => {
    await page.getByLabel('Dark').check();
    await page.locator('.es.dark').waitFor();
  });

  it('causes no errors in the browser', () => {
    assert.deepEqual(complaints, []);
  });

  it('removes everything that can run from the HTML of a widget', async () => {
    const html = `<style>b{color:red}</style><script>document.title='ran'</script><b onclick="x()">bold</b><iframe src="/"></iframe>
      <svg><use href="#a"></use><circle r="1"></circle></svg><a href=" javascript:x()">link</a><cwdb-action action="html">shown</cwdb-action>`;
    const left: unknown = await page.evaluate(`(async () => {
      const { clean } = await import('/_lab/console/page/clean.js');
      const box = document.createElement('div');
      box.append(clean(${JSON.stringify(html).replaceAll('</', '<\\/')}));
      return box.innerHTML.replaceAll(/\\n\\s*/g, '');
    })()`);
    assert.equal(
      left,
      '<b>bold</b><svg><circle r="1"></circle></svg><a>link</a><cwdb-action action="html">shown</cwdb-action>',
    );
  });
});
