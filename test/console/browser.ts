/** Real Chromium. Every tab is watched for errors, for violations of the content security policy, and for requests to anywhere else. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import axe from 'axe-core'
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'

/** Leads to loopback, but the browser treats it as any other host on plain http: without WebCrypto. */
export const PLAIN_HOST = 'node.baton.test'

export function launch(): Promise<Browser> {
  const onPath = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, 'chromium'))
  const executablePath = process.env.CHROMIUM ?? onPath.find((path) => existsSync(path))
  if (executablePath === undefined) {
    throw new Error('the tests of the console need Chromium: apt-get install chromium, or set CHROMIUM to its path')
  }
  const names = `--host-resolver-rules=MAP ${PLAIN_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1`
  return chromium.launch({ executablePath, args: [names, '--no-proxy-server', '--disable-gpu', '--disable-quic'] })
}

/** A tab for one test. */
export async function open(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage({ locale: 'en-US', timezoneId: 'UTC', ...options })
  page.setDefaultTimeout(60_000)
  const wrong: string[] = []
  page.on('pageerror', (error) => wrong.push(String(error)))
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) wrong.push(message.text())
  })
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== new URL(url).origin) wrong.push(request.url())
  })
  await page.addInitScript(
    "addEventListener('securitypolicyviolation', (event) => console.error(event.violatedDirective, event.sample))",
  )
  onTestFinished(async () => {
    await page.close()
    expect(wrong).toEqual([])
  })
  await page.goto(url)
  // The console starts when its texts have come, which is after the event `load`. Until then its address has the key.
  await page.locator('#console:not(:has(*))').waitFor({ state: 'detached' })
  return page
}

export async function go(page: Page, route: string): Promise<void> {
  await page.goto(new URL(`#/${route}`, page.url()).href)
}

export const card = (page: Page, name: string) => page.getByRole('region', { name, exact: true })
export const verdict = (page: Page) => page.getByRole('status').first()
export const press = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true }).click()

export async function textOf(where: Locator): Promise<string> {
  return (await where.allInnerTexts()).join(' ').replace(/\s+/g, ' ').trim()
}

/** Waits until it has this text. */
export async function shows(where: Locator, text: string | RegExp): Promise<void> {
  await expect.poll(() => textOf(where)).toMatch(text)
}

/** Runs axe-core, and checks that nothing is wider than the screen. With BATON_SCREENSHOTS=FOLDER, it also leaves a picture there. */
export async function expectAccessible(page: Page, name: string): Promise<void> {
  await expect.poll(() => page.locator('.loading').count()).toBe(0)
  await screenshot(page, name)
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(`${axe.source};0`)
  const options = { preload: false, resultTypes: ['violations'], rules: { 'target-size': { enabled: true } } }
  const violations = await page.evaluate<axe.Result[]>(
    `axe.run(${JSON.stringify(options)}).then((all) => all.violations)`,
  )
  expect(
    violations.map(({ id, nodes: [node] }) => `${id}: ${node?.html} ${node?.failureSummary}`),
    name,
  ).toEqual([])
  expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth'), name).toBeLessThanOrEqual(0)
}

export async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env.BATON_SCREENSHOTS
  if (folder !== undefined) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true })
}
