/** The report of a drill in Chromium. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { reportFiles, verifyReport } from '../../node-runtime/src/operator/drill/report/report.ts'
import { writeNewFiles } from '../../node-runtime/src/platform/files/write-files.ts'
import { sampleDrill, sampleKey } from '../support/samples/drill.ts'
import { expectAccessible, launch, open, shows } from './browser.ts'

const [LIGHT, DARK] = ['rgb(23, 32, 46)', 'rgb(230, 234, 241)']

const folder = mkdtempSync(join(tmpdir(), 'baton-report-'))
const url = pathToFileURL(join(folder, 'report.html')).href
let browser: Browser
beforeAll(async () => {
  const { genesis, report } = sampleDrill()
  writeNewFiles(folder, await reportFiles((await verifyReport(toUtf8(report), { genesis })).report, await sampleKey()))
  browser = await launch()
})
afterAll(async () => {
  await browser?.close()
  rmSync(folder, { recursive: true })
})

const textColor = (page: Page) => page.evaluate('getComputedStyle(document.body).color')

test.each([
  ['light', 1280, LIGHT],
  ['dark', 360, DARK],
] as const)(
  '[DR6] both languages are accessible in the %s theme, %i pixels wide',
  async (colorScheme, width, color) => {
    const page = await open(browser, url, { colorScheme, viewport: { width, height: 800 } })
    expect(await textColor(page)).toBe(color)
    await shows(page.getByRole('main'), /Drill report: e2e.*Passed.*claims no compliance.*Not tested A crash/)
    await expectAccessible(page, `drill-en-${colorScheme}`)
    await page.getByRole('link', { name: '中文' }).click()
    await shows(page.getByRole('main'), /演练报告.*通过/)
    await expectAccessible(page, `drill-zh-${colorScheme}`)
  },
)

test('[DR6] a reader chooses the theme, and a print is light and fits the paper', async () => {
  const page = await open(browser, url, { colorScheme: 'light', viewport: { width: 680, height: 800 } })
  await page.getByLabel('Dark').check()
  expect(await textColor(page)).toBe(DARK)
  await page.emulateMedia({ media: 'print' })
  expect(await textColor(page)).toBe(LIGHT)
  expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
})
