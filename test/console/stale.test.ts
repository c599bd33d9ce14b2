/** What the page makes of a node that cannot know, and of an answer without end. */
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startLocalConsole } from '../../node-runtime/src/operator/console/local/server.ts'
import { Sources } from '../../node-runtime/src/operator/console/local/sources.ts'
import { serve } from '../support/connections/serve.ts'
import { answerOf, overviewOf } from '../unit/console/overviews.ts'
import { launch, open, shows, textOf } from './browser.ts'

let browser: Browser

beforeAll(async () => {
  browser = await launch()
})
afterAll(() => browser?.close())

async function pageOf(stale: () => string | null) {
  const node = await serve(({ url }, response) => {
    if (stale() !== null) response.setHeader('x-baton-stale', stale()!)
    response.end(answerOf('c1-n1', overviewOf({}), url))
  })
  const sources = new Sources({ authorityUrl: null, tokens: [], urls: [node], onlyGiven: true, credentials: {} })
  const server = await startLocalConsole({ port: 0, sources, genesis: null, report: () => undefined })
  onTestFinished(() => server.stop())
  return open(browser, server.url)
}

test('[API25] the page says that it may be old for as long as its node cannot know', async () => {
  let stale: string | null = 'former-member'
  const main = (await pageOf(() => stale)).locator('main')
  await shows(main, 'What you see may be old. The node belongs to a former member')
  stale = null
  await expect.poll(() => textOf(main)).not.toContain('may be old')
})

test('[LM10] the page stops reading an answer that has no end', async () => {
  const page = await pageOf(() => null)
  await page.evaluate(`{
    const spaces = new Uint8Array(2 ** 20).fill(32)
    window.fetch = async () => new Response(new ReadableStream({ pull: (stream) => stream.enqueue(spaces) }))
  }`)
  await shows(page.locator('main'), 'does not answer')
})
