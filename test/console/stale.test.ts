/** What the page makes of given answers: a node that cannot know, an answer without end, states that are hard to cause, and no answer. */
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startLocalConsole } from '../../node-runtime/src/operator/console/local/server.ts'
import { Sources } from '../../node-runtime/src/operator/console/local/sources.ts'
import { serve } from '../support/connections/serve.ts'
import { answerOf, overviewOf } from '../unit/console/overviews.ts'
import { expectAccessible, go, launch, open, shows, textOf, verdict } from './browser.ts'

let browser: Browser

beforeAll(async () => {
  browser = await launch()
})
afterAll(() => browser?.close())

async function pageOf(stale: () => string | null, overview = overviewOf()) {
  const node = await serve(({ url }, response) => {
    if (stale() !== null) response.setHeader('x-baton-stale', stale()!)
    const answer = JSON.parse(answerOf('c1-n1', overview, url))
    if (url === '/v1/status') answer.authority = { connected: overview.controlPlaneUp }
    response.end(JSON.stringify(answer))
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

test('[DG4] a cluster that needs the control plane gets that remedy, not the one of a past event', async () => {
  const cutOff = { code: 'authority-down', why: 'no answer' }
  const slow = { code: 'slow-node', why: 'it was slow', cause: 'recurs' }
  const nodes = overviewOf().clusters.flatMap((facts) => facts.nodes)
  const changes = Object.fromEntries(
    nodes.flatMap(({ node }) => [
      [node.slice(0, 2), { source: 'member' }],
      [node, { health: node === 'c1-n2' ? [cutOff, slow] : [cutOff] }],
    ]),
  )
  const overview = overviewOf(changes, { controlPlaneUp: false })
  const page = await pageOf(() => null, overview)
  await shows(page.locator('main'), 'this reports a past event')
  await go(page, 'cluster?name=c1')
  await shows(
    verdict(page),
    /^c1 cannot fail over now\. Why: it needs the control plane\. Bring the control plane back/,
  )
})

test('[DG2] Now begins with what is wrong, and each takeover has a line of its own', async () => {
  const after = (from: string, cause: string, msAgo: number) => ({ takeover: { from, cause, msAgo, withinMs: 69 } })
  const changes = { 'c1-n1': after('c1-n2', 'refused', 900), 'c2-n1': after('c2-n2', 'planned', 5_000) }
  const page = await pageOf(() => null, overviewOf({ ...changes, 'c3-n3': { up: false } }))
  await expect
    .poll(() => page.getByRole('listitem').filter({ hasText: 'took over' }).allInnerTexts())
    .toEqual([
      'c1-n1 took over from c1-n2 900 ms ago, within 69 ms: its process had ended.',
      'c2-n1 took over from c2-n2 5 s ago, within 69 ms, by a switchover or a failback.',
    ])
  await expectAccessible(page, 'now-takeovers')
  expect(await textOf(page.locator('main'))).toMatch(/c3-n3 is unreachable.*took over/)
})

test('a page that cannot be fetched says that the process does not answer, and comes when it answers again', async () => {
  const page = await pageOf(() => null)
  await verdict(page).waitFor()
  await page.route(/./, (route) => route.abort())
  await go(page, 'what-if')
  await shows(page.getByRole('alert'), 'The process that serves this console does not answer.')
  await page.unrouteAll()
  await shows(page.locator('main'), 'Pick a site or hosts to lose.')
})
