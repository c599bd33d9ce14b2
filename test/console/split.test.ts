/** What an operator sees of a real split, in Chromium and from `baton status`: before it, during it, and when the chosen side is lost. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { signOperatorToken } from '../../node-runtime/src/identity/operator-token.ts'
import { DemoNetwork } from '../../node-runtime/src/local-network/network.ts'
import { baton } from '../support/e2e/command.ts'
import { card, expectAccessible, go, launch, open, press, shows, verdict } from './browser.ts'

test('[SP2, RC4] the console predicts a split, shows it, and names the way out when the chosen side is lost', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-console-'))
  const options = { folder, nodesPerCluster: 2, preset: 'wan', siteLink: true, onDeath: () => {} } as const
  const [network, browser] = await Promise.all([DemoNetwork.create(options), launch()])
  onTestFinished(async () => {
    await Promise.all([browser.close(), network.stop()])
    rmSync(folder, { recursive: true, force: true })
  })
  await network.start()
  const operator = {
    cluster: 'c3',
    name: 'Ann',
    role: 'viewer',
    issuedAt: Date.now(),
    expiresAt: Date.now() + 3_600_000,
  } as const
  const { token } = await signOperatorToken(network.files.genesis, operator, await network.owner('c3'))
  const page = await open(browser, network.authorityUrl)
  await page.locator('input[name=token]').fill(token)
  await press(page, 'Sign in')
  await card(page, 'Clusters and sites').waitFor()
  const atY = network.files.nodes.find(({ site }) => site === 'y')!.apiAddress
  const status = async () => (await baton('status', '--url', atY)).output

  await go(page, 'what-if')
  for (const site of ['x', 'y']) await page.getByLabel(`Links of ${site}`).check()
  await shows(verdict(page), /The chain stalls for about 1[45] s, then continues\..* The masters then vote at x\./)
  await expectAccessible(page, 'what-if-cut')

  network.siteLink!.cut()
  await go(page, 'now')
  await shows(verdict(page), 'The network is split (sites: x, y). The chain continues at x.')
  await expectAccessible(page, 'now-split')
  await go(page, 'cluster?name=c3')
  await shows(card(page, 'Switches'), /c3-n1 → c3-n2 the network was split .* can vote at site x \d+ s/)
  await expectAccessible(page, 'cluster-split')
  await expect.poll(status).toContain('the chain continues at site x, without site y')
  const ofNode = await open(browser, `http://${atY}/`, { locale: 'zh-CN' })
  await shows(verdict(ofNode), '链在站点 x 继续出块')
  await expectAccessible(ofNode, 'now-split-zh')

  await Promise.all(network.nodes.filter(({ files }) => files.site === 'x').map((node) => node.kill()))
  await expect.poll(status).toContain('  baton recovery continue c4\n')
  await go(page, 'now')
  await shows(verdict(page), /^The side that ran the chain is not heard.* baton recovery continue c1/)
  await shows(page.locator('.figures'), 'has stalled')
  await expectAccessible(page, 'now-side-lost')
})
