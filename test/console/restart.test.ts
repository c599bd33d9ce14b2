/** What an operator sees of a restarted cluster that waits, in Chromium and from the commands, and that the printed commands end the wait. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { baton } from '../support/e2e/command.ts'
import { card, expectAccessible, go, open, shows, verdict } from './browser.ts'
import { signedIn } from './signed-in.ts'

const WAITS = /waits for the log of c1-n2\.\sStart c1-n2.*baton fence c1-n2/s

test('[RG2, RC4] console, status and explain name the node that a restarted master waits for, and the commands that end the wait', async () => {
  const layout = { clusters: 1, nodesPerCluster: 2, policy: { recovery: 'operator' } } as const
  const { folder, network, browser, page, token } = await signedIn(layout, 'c1', 'owner')
  const tokenFile = join(folder, 'ann.token')
  writeFileSync(tokenFile, token, { mode: 0o600 })
  const asAnn = async (...words: string[]) =>
    (await baton(...words, '--authority-url', network.authorityUrl, '--token', tokenFile)).output

  const master = network.nodes[0]!
  await Promise.all(network.nodes.map((node) => node.kill()))
  master.start()
  await shows(verdict(page), /^The master of c1 has restarted/)
  await shows(page.locator('main'), WAITS)
  await expectAccessible(page, 'now-restart')
  const status = async () => (await baton('status', '--url', master.files.apiAddress)).output
  await expect.poll(status).toMatch(WAITS)
  expect(await asAnn('explain', 'c1')).toMatch(WAITS)
  const ofNode = await open(browser, `http://${master.files.apiAddress}/`, { locale: 'zh-CN' })
  await shows(ofNode.locator('main'), 'c1 的主节点已重启')

  await asAnn('fence', 'c1-n2', '--yes')
  await shows(
    page.locator('main'),
    /c1 is recovering.*No further block can end the recovery.*baton recovery continue c1/,
  )
  await asAnn('recovery', 'continue', 'c1', '--yes')
  await expect.poll(status).toMatch(/c1-n1 +x +master .* no-standby\n/)
  await go(page, 'cluster?name=c1')
  await shows(card(page, 'Switches'), 'recovery: the node restarted, and a log was missing')
})
