/** Two operators of one cluster act at the same time, on real processes. */

import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expiryInId } from '@baton/shared/trust/dated-id'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { storedNotices } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import { IdentityClient } from '../../../node-runtime/src/setup/identity/identity-client.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'

const SOON = { timeout: 60_000, interval: 100 }
/** Signs with the key in its first argument, when the file in its second one exists. */
const HSM = `const fs = require('fs'), [, , key, pin] = process.argv, bytes = fs.readFileSync(0)
fs.writeFileSync(pin + '.asked', '')
const wait = setInterval(() => {
  if (!fs.existsSync(pin)) return
  clearInterval(wait)
  console.log(require('crypto').sign(null, bytes, fs.readFileSync(key, 'utf8')).toString('base64'))
}, 50)`

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [2], preset: 'wan' })
  writeFileSync(join(network.folder, 'hsm.cjs'), HSM)
})
afterAll(() => network?.stop())

/** Resolves when the command has read the policy. The result types the PIN, and waits for the end of the command. */
async function beginChange(who: string, ...options: string[]) {
  const { genesisFile, owners } = network.files
  const pin = join(network.folder, who)
  const signer = [process.execPath, join(network.folder, 'hsm.cjs'), owners[0]!.keyFile, pin].join(' ')
  const named = ['--genesis', genesisFile, '--cluster', 'c1', '--reason', who, '--signer-command', signer]
  const ended = baton('policy', 'change', ...named, ...options)
  await expect.poll(() => existsSync(`${pin}.asked`), SOON).toBe(true)
  return () => {
    writeFileSync(pin, '')
    return ended
  }
}

test('[PO1] a change that another one has overtaken fails, names the other one, and changes nothing', async () => {
  const first = await beginChange('ann', '--switches-per-hour', '9', '--authority-url', network.authorityUrl)
  const second = await beginChange('bob', '--settle-time', '5m', '--url', network.node('c1-n1').files.apiAddress)
  expect(await first()).toMatchObject({ status: 0 })
  const { status, errors } = await second()
  expect(status).not.toBe(0)
  expect(errors).toMatch(/STALE_VERSION[\s\S]*already has policy 1 \("ann"\)/)
  for (const node of ['c1-n1', 'c1-n2']) {
    const policy = (await network.status(node))?.policy
    expect(policy).toMatchObject({ number: 1, switchesPerHour: 9 })
    expect(policy?.settleTimeMs).not.toBe(300_000)
  }
}, 120_000)

test('[ID8] an owner frees places at the control plane and at each node, and a revoked token stays revoked', async () => {
  const { genesisFile, owners } = network.files
  const owner = ['--genesis', genesisFile, '--cluster', 'c1', '--owner-key', owners[0]!.keyFile]
  const edge = ['--authority-url', network.authorityUrl]
  const token = join(network.folder, 'eve.token')
  const made = await baton(
    'operator',
    'create',
    ...owner,
    '--role',
    'viewer',
    '--name',
    'Eve',
    '--expires',
    '1d',
    '--out',
    token,
    '--json',
  )
  const { id, expiresAt } = JSON.parse(made.output)
  expect(expiryInId(id)).toBe(expiresAt)
  const change = (...more: string[]) => baton('policy', 'change', ...owner, '--reason', 'room', ...more)
  expect(await baton('operator', 'revoke', id, ...owner, '--reason', 'left', '--yes', ...edge)).toMatchObject({
    status: 0,
  })
  expect(await change('--switches-per-hour', '7', ...edge)).toMatchObject({ status: 0 })
  expect(await change('--free-places', ...edge)).toMatchObject({
    status: 0,
    output: expect.stringMatching(/obsolete notice/),
  })
  const stored = () => network.files.nodes.map(({ dataFolder }) => storedNotices(dataFolder).length)
  await expect.poll(stored, SOON).toEqual(network.files.nodes.map(() => 2))
  expect(await new IdentityClient(network.authorityUrl, network.files.genesis.network).notices()).toHaveLength(2)
  expect(await change('--switches-per-hour', '6', ...edge)).toMatchObject({ status: 0 })
  expect((await baton('events', 'c1', ...edge, '--token', token)).errors).toMatch(/token of Eve .*revoked: left/)
}, 120_000)

test('[RG10] a pause that replaces another one says so', async () => {
  const pause = (span: string) => operate(network, 'c1', 'pause', 'c1', '--for', span, '--reason', `for ${span}`)
  expect((await pause('1h')).errors).not.toContain('replaces')
  expect((await pause('1m')).errors).toMatch(/warning: this replaces the pause of .* \("for 1h"\)/)
})
