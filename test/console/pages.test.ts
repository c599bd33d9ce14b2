/** One visit of each page, for `.ci/run`. What the pages say and do is in `console.test.ts`. */
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, test } from 'vitest'
import { launch, open } from './browser.ts'
import { visitEveryPage } from './every-page.ts'
import { Scene } from './scene.ts'

const scene = new Scene()
let browser: Browser

beforeAll(async () => {
  browser = await launch()
  await scene.start()
})
afterAll(() => Promise.all([browser?.close(), scene.stop()]))

test('every page loads, and axe-core finds nothing on it', () =>
  visitEveryPage(browser, scene, { locale: 'en-US', colorScheme: 'light', width: 1280 }))

test('the control plane serves the page that asks for a token', async () => {
  const page = await open(browser, scene.network.authorityUrl)
  await page.locator('input[name=token]').waitFor()
})
