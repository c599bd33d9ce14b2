import type { Browser } from 'playwright-core'
import { card, expectAccessible, go, open, press } from './browser.ts'
import type { Scene } from './scene.ts'

export interface Look {
  readonly locale: 'en-US' | 'zh-CN'
  readonly colorScheme: 'light' | 'dark'
  readonly width: number
}

/** Opens each page of `baton console`. A page must load without an error, and axe-core must find nothing on it. */
export async function visitEveryPage(
  browser: Browser,
  scene: Scene,
  { locale, colorScheme, width }: Look,
): Promise<void> {
  const page = await open(browser, scene.url, { locale, colorScheme, viewport: { width, height: 800 } })
  await card(page, locale === 'en-US' ? 'Clusters and sites' : '集群与站点').waitFor()
  // axe-core cannot judge elements that are replaced while it runs.
  await press(page, locale === 'en-US' ? 'Pause updates' : '暂停刷新')
  const routes = {
    now: '',
    cluster: '',
    'what-if': 'site=x',
    availability: '',
    members: '',
    ledger: 'q=invoice/',
    transaction: `id=${scene.record.id}`,
    events: 'kind=acts',
  }
  for (const [name, query] of Object.entries(routes)) {
    await go(page, `${name}?${query}`)
    await page.locator(`[aria-current=page][href="#/${name}"]`).waitFor()
    if (name === 'transaction' || name === 'members') {
      await page.locator('section .primary').click()
      await page.locator('section .verdict.good').waitFor()
    }
    await expectAccessible(page, `${name}-${locale}-${colorScheme}`)
  }
}
