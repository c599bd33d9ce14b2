/** A network and a browser for one test that harms the network, with an operator signed in at the control plane's console. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { OperatorRole } from '@baton/shared/formats/statements/types'
import { onTestFinished } from 'vitest'
import { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'
import { tokenOf } from '../support/e2e/operator.ts'
import { card, launch, open, press } from './browser.ts'

type Layout = Omit<Parameters<typeof DemoNetwork.create>[0], 'folder' | 'preset' | 'onDeath'>

export async function signedIn(layout: Layout, cluster: string, role: OperatorRole) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-console-'))
  const options = { folder, preset: 'wan', onDeath: () => {}, ...layout } as const
  const [network, browser] = await Promise.all([DemoNetwork.create(options), launch()])
  onTestFinished(async () => {
    await Promise.all([browser.close(), network.stop()])
    rmSync(folder, { recursive: true, force: true })
  })
  await network.start()
  const token = await tokenOf(network, cluster, role)
  const page = await open(browser, network.authorityUrl)
  await page.locator('input[name=token]').fill(token)
  await press(page, 'Sign in')
  await card(page, 'Clusters and sites').waitFor()
  return { folder, network, browser, page, token }
}
