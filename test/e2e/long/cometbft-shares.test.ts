/** SG9, SH: a validator moves to shares while it votes, and two of its three hosts keep it voting. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type ThreeHosts, threeHosts } from '../../support/engines/three-hosts.ts'

const SLOW = { timeout: 240_000 }
const SOON = { timeout: 60_000, interval: 500 }
let hosts: ThreeHosts

beforeAll(async () => {
  hosts = await threeHosts(500, 'metro')
}, SLOW.timeout)
afterAll(() => hosts?.network.stop())

const names = () => hosts.network.files.nodes.map(({ node }) => node)
async function nodeThatIs(role: string): Promise<string> {
  await hosts.ready()
  const statuses = await Promise.all(names().map((name) => hosts.network.status(name)))
  return names()[statuses.findIndex((status) => status?.role === role)]!
}

test('[SH5] after the move to shares, the validator votes, and no file of a node has its key', SLOW, async () => {
  const { network, keyFile, ready, votes, giveShares } = hosts
  await ready()
  await votes()
  await giveShares()
  await votes()
  const { value } = JSON.parse(readFileSync(keyFile, 'utf8')).priv_key
  const seed = Buffer.from(value, 'base64').subarray(0, 32)
  const forms = [seed, seed.toString('hex'), seed.toString('base64').slice(0, 42), seed.toString('base64url')]
  const files = network.files.nodes
    .flatMap(({ folder }) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .flatMap((entry) => (entry.isFile() ? [join(entry.parentPath, entry.name)] : []))
  expect(files.filter((file) => file.endsWith('.share.json'))).toHaveLength(3)
  expect(files.filter((file) => forms.some((form) => readFileSync(file).includes(form)))).toEqual([])
})

test.each(['master', 'standby', 'ordinary'])('[SH4] two hosts sign without the %s, and name it', SLOW, async (role) => {
  const { network, votes, lose } = hosts
  const lost = await nodeThatIs(role)
  await lose(lost)
  await votes()
  const other = names().find((name) => name !== lost)!
  const alerts = () => network.events(other).filter(({ code }) => code === 'key-shares')
  await expect.poll(() => JSON.stringify(alerts()), SOON).toContain(`${lost}: silent`)
  network.start(lost)
})

test('[SG9] two hosts vote after a restart of all, although the master stays away', SLOW, async () => {
  const { network, votes, lose } = hosts
  const master = await nodeThatIs('master')
  await Promise.all(names().map(lose))
  for (const name of names()) if (name !== master) network.start(name)
  await votes()
  network.start(master)
})

test('[SG9] two hosts vote when a new master is lost right after the switch', SLOW, async () => {
  const { network, votes, lose } = hosts
  const first = await nodeThatIs('master')
  const { epoch } = await network.master('c1')
  await lose(first)
  const second = await network.master('c1', epoch + 1)
  await lose(second.name)
  network.start(first)
  await votes()
  network.start(second.name)
})

test(
  '[SH5] renewed shares replace the old ones while the validator votes, and nothing is signed twice',
  SLOW,
  async () => {
    const { chain, ready, votes, giveShares } = hosts
    await ready()
    await giveShares()
    await votes()
    expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])
  },
)
