/** What an operator sees of a real split, in Chromium and from `baton status`: before it, during it, and when the chosen side is lost. */
import { expect, test } from 'vitest'
import { baton } from '../support/e2e/command.ts'
import { card, expectAccessible, go, open, shows, verdict } from './browser.ts'
import { signedIn } from './signed-in.ts'

test('[SP2, RC4] the console predicts a split, shows it, and names the way out when the chosen side is lost', async () => {
  const { network, browser, page } = await signedIn({ nodesPerCluster: 2, siteLink: true }, 'c3', 'viewer')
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
  await expect.poll(status).toContain('The network is split (sites: x, y).\nThe chain continues at x.')
  const ofNode = await open(browser, `http://${atY}/`, { locale: 'zh-CN' })
  await shows(verdict(ofNode), '链在站点 x 继续出块')
  await expectAccessible(ofNode, 'now-split-zh')

  await Promise.all(network.nodes.filter(({ files }) => files.site === 'x').map((node) => node.kill()))
  await expect.poll(status).toContain('  baton recovery continue c4\n')
  await go(page, 'now')
  await shows(verdict(page), /^Site x is unreachable.* The chain has stalled/)
  await shows(page.locator('main'), /The side that ran the chain is not heard.* baton recovery continue c1/)
  await shows(page.locator('.figures'), 'has stalled')
  await expectAccessible(page, 'now-side-lost')
})
