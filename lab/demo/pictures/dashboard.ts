import type { Browser } from 'playwright-core';
import { CONSOLE_PATH } from '../../console/console.ts';
import type { Lab } from '../../lab.ts';

const WINDOW = { viewport: { width: 1120, height: 1200 }, deviceScaleFactor: 1.5 };
/** On the dashboard, the widget has a fixed height. In a picture, it ends with its content. */
const FITTED = 'main { display: block !important }';

interface WantedScene {
  readonly theme: 'light' | 'dark';
  /** A selector that the widget must match. */
  readonly shows: string;
}

/** Loads the lab's dashboard. @returns a PNG of its widget, or `undefined` if that shows another scene */
export async function dashboardPicture(browser: Browser, lab: Lab, scene: WantedScene): Promise<Buffer | undefined> {
  await using page = await browser.newPage(WINDOW);
  page.setDefaultTimeout(120_000);
  const [dashboard] = lab.services.cloudwatch.dashboards.list();
  await page.goto(`${lab.endpoint}${CONSOLE_PATH}/${dashboard?.name}?theme=${scene.theme}`);
  await page.locator('#grid[data-pictures]').waitFor();
  const widget = page.locator(`section:has(.es${scene.shows})`);
  if ((await widget.count()) === 0) return undefined;
  await page.addStyleTag({ content: FITTED });
  return await widget.screenshot();
}
