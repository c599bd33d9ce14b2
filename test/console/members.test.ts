/** The page Members, served by a node: c5 is an observer, and c1 has signed that c4 leaves. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId } from '@baton/shared/base/ids'
import { nextChange } from '@baton/shared/formats/members/member-list'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, test } from 'vitest'
import { askMembers } from '../../node-runtime/src/cli/members/nodes.ts'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { sendMemberAction } from '../../node-runtime/src/client/member-action.ts'
import { hashOf, proposalAfter, signProposal } from '../../node-runtime/src/operator/network/changes/change-file.ts'
import { fingerprintText } from '../../node-runtime/src/platform/text/fingerprint.ts'
import { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'
import { card, expectAccessible, go, launch, open, press, shows } from './browser.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-console-'))
let network: DemoNetwork
let browser: Browser
let [url, fingerprint] = ['', '']

beforeAll(async () => {
  browser = await launch()
  network = await DemoNetwork.create({ folder, nodesPerCluster: 1, preset: 'wan', onDeath: () => {} })
  await network.start()
  await network.admitMember('c5')
  const { genesis, nodes } = network.files
  url = `http://${nodes[0]!.apiAddress}/`
  const client = new BatonClient({ urls: [url], genesis })
  const { trust } = await askMembers(client, genesis)
  const change = nextChange(trust.members, { kind: 'remove', cluster: 'c4' as ClusterId, reason: 'leaves' })
  const proposal = proposalAfter(trust, { change, member: null, signatures: [], notices: [] }, Date.now())
  const { signatures } = (await signProposal(proposal, await network.owner('c1'))).signed
  await sendMemberAction(client, await generateKeyPair(), { kind: 'sign-change', change, signatures })
  await client.close()
  fingerprint = fingerprintText(hashOf(proposal))
})
afterAll(async () => {
  await Promise.all([browser?.close(), network?.stop()])
  rmSync(folder, { recursive: true, force: true })
})

test('[MB60] the page shows voters, observers and who has signed, and verifies the changes from genesis', async () => {
  const page = await open(browser, url)
  await shows(card(page, 'Clusters and sites'), /c5 observer/)
  await go(page, 'members')
  await shows(card(page, 'Members'), /c4 votes 1 \S+ c5 observer \d+/)
  await shows(card(page, 'Open changes'), `2. c4 leaves c1 2 of c2, c3, c4; c4 in any case ${fingerprint}`)
  await shows(card(page, 'Changes that were made'), /1\. c5 is admitted as an observer .* c1, c2, c3, c4/)
  await press(page, 'Verify the members')
  await shows(card(page, 'Proof'), /Proven: the members, and all changes that are shown as made \(1\)/)
  await expectAccessible(page, 'members-changed')

  const other = join(folder, 'other.json')
  writeFileSync(other, JSON.stringify({ ...network.files.genesis, heartbeatBlockMs: 9_000 }))
  await page.locator('input[type=file]').setInputFiles(other)
  await press(page, 'Verify the members')
  await shows(card(page, 'Proof'), /Not proven/)
})

test('in Chinese, on a narrow screen', async () => {
  const page = await open(browser, url, { locale: 'zh-CN', viewport: { width: 360, height: 800 } })
  await go(page, 'members')
  await shows(card(page, '待签署的变更'), /c4 退出.*必须包括 c4/)
  await expectAccessible(page, 'members-changed-zh')
})
