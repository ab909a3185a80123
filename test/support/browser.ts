import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import axe from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';

/** The path of Chromium; undefined when it is not installed. */
export function findChromium(): string | undefined {
  const directories = (process.env['PATH'] ?? '').split(delimiter);
  return directories
    .flatMap((directory) => ['chromium', 'chromium-browser', 'google-chrome'].map((name) => join(directory, name)))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

/** Without these, Chromium looks for updates and other services on the internet. */
const OFFLINE_FLAGS = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-first-run',
];

/** Chromium takes only the last such list, so this one replaces Playwright's. */
const DISABLED_FEATURES = [
  // Each window would load these hidden pages of the address bar, for more CPU time than most tests need.
  ...['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup'],
  // These use the network.
  ...[
    'AimEnabled',
    'LensOverlay',
    'MediaRouter',
    'NetworkTimeServiceQuerying',
    'OptimizationHints',
    'PreconnectToSearch',
  ],
  // Playwright depends on their absence.
  ...['AvoidCorsURLLoaderRestartOnRedirect', 'AvoidUnnecessaryBeforeUnloadCheckSync', 'DestroyProfileOnBrowserClose'],
  ...['HttpsFirstBalancedModeAutoEnable', 'HttpsUpgrades', 'PaintHolding', 'ThirdPartyStoragePartitioning'],
];

export function startBrowser(): Promise<Browser> {
  const executablePath = findChromium();
  if (executablePath === undefined) throw new Error('Chromium is not installed');
  return chromium.launch({ executablePath, args: [...OFFLINE_FLAGS, `--disable-features=${DISABLED_FEATURES}`] });
}

/** Opens a page and collects the errors of its scripts. */
export async function openPage(
  browser: Browser,
  url: string,
  options: { readonly width?: number; readonly height?: number; readonly dark?: boolean } = {},
): Promise<Page & { readonly errors: string[] }> {
  const { width = 1280, height = 800, dark = false } = options;
  const page = await browser.newPage({ viewport: { width, height }, colorScheme: dark ? 'dark' : 'light' });
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(error.message));
  await page.goto(url);
  return Object.assign(page, { errors });
}

/**
 * Waits until the summary metrics at the top of a screen match. Their text is `Label value`, with no separator between
 * metrics.
 */
export function untilSummary(page: Page, metricsPattern: RegExp): Promise<void> {
  return page.getByRole('region', { name: 'Summary' }).locator('dl').filter({ hasText: metricsPattern }).waitFor();
}

/** The reason that a disabled button shows when it has the focus. */
export async function disabledReason(page: Page, name: string): Promise<string | null> {
  await page.mouse.move(0, 0);
  await page.getByRole('button', { name, exact: true, disabled: true }).focus();
  return page.getByRole('tooltip').textContent();
}

/** This rule is off by default, but voice control users depend on it. */
const AXE_OPTIONS: axe.RunOptions = {
  rules: { 'label-content-name-mismatch': { enabled: true } },
  resultTypes: ['violations'],
};
const VIEWPORTS = [
  ['light', 1280],
  ['dark', 360],
] as const;

/** The serious and critical findings of axe-core on the present screen, light and wide as well as dark and narrow. */
export async function accessibilityFindings(page: Page): Promise<string[]> {
  if (await page.evaluate("!('axe' in window)")) await page.evaluate(axe.source);
  const findings: string[] = [];
  for (const [colorScheme, width] of VIEWPORTS) {
    await Promise.all([
      page.emulateMedia({ colorScheme, reducedMotion: 'reduce' }),
      page.setViewportSize({ width, height: 800 }),
    ]);
    // The charts are laid out again in the frame after a resize.
    await page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))');
    const { violations } = await page.evaluate<axe.AxeResults>(`axe.run(${JSON.stringify(AXE_OPTIONS)})`);
    for (const { id, impact, nodes } of violations)
      if (impact === 'serious' || impact === 'critical')
        findings.push(...nodes.map(({ html }) => `${colorScheme}: ${id}: ${html}`));
  }
  return findings;
}
