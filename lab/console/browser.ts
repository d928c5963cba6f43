import { existsSync } from 'node:fs';
import { type Browser, chromium, type Page } from 'playwright-core';
import { ensureHostPackages } from '../../scripts/setup/host-packages.mjs';
import { mayFallBack } from '../../scripts/setup/privileges.mjs';

/** The paths that Debian and other distributions use. */
const PLACES = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome'];

// Chromium takes 350 MB, so only the few programs that import this file install it.
if (!PLACES.some((place) => existsSync(place))) ensureHostPackages(['browser']);
const found = PLACES.find((place) => existsSync(place));

/** Why the tests in a browser are skipped, or `false` if they run. */
export const NO_BROWSER: string | false =
  found === undefined && mayFallBack() ? `no browser at ${PLACES.join(' or ')}` : false;

/** @throws when no browser is installed */
export function openBrowser(flags: readonly string[] = []): Promise<Browser> {
  // The browser's sandbox doesn't run as root. It only loads the lab's own pages.
  return chromium.launch({ executablePath: found ?? 'chromium', args: ['--no-sandbox', ...flags] });
}

/** Redraws the dashboard. Resolves when it is complete. */
export async function refresh(page: Page): Promise<void> {
  const grid = page.locator('#grid');
  const before = await grid.getAttribute('data-pictures');
  await page.getByRole('button', { name: 'Refresh', exact: true }).click();
  await page.locator(`#grid[data-pictures="${Number(before) + 1}"]`).waitFor();
}
