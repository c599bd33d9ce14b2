import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { firewallOf } from '../../../node-runtime/src/daemon/links/relay/firewall.ts'
import { relayUnit } from '../../../node-runtime/src/daemon/links/relay/server/unit.ts'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import type { LinksPlan } from '../../../node-runtime/src/operator/network/init.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { runBaton } from '../cli/run-baton.ts'
import { parseConfig } from '../config/fixture.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-firewall-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

const fileOf = (node: string) => join(folder, 'nodes', node, 'baton.toml')

function make(links: LinksPlan) {
  const clusters = planLayout({ layout: 'two-company', nodesPerCluster: 2 })
  const addressOf = addressesFrom('{node}.example', 7100, clusters)
  return createNetwork({
    network: 'trade',
    out: folder,
    clusters,
    addressOf,
    authorityUrl: 'https://cp.example',
    links,
  })
}

function read(node: string, change: (text: string) => string = (text) => text) {
  return parseConfig(change(readFileSync(fileOf(node), 'utf8')), fileOf(node))
}

function firewallAt(node: string, change?: (text: string) => string) {
  const config = read(node, change)
  if (!config.ok) throw config.error
  const { rules, warnings } = firewallOf(config.value, new Map(config.value.peers.map((peer) => [peer.node, peer])))
  const of = (direction: string) =>
    rules.filter((rule) => rule.direction === direction).map(({ from, to }) => `${from} ${to}`)
  return { of, warnings }
}

test('[RL8] a member that only dials needs no rule for inbound connections, and the others none towards it', async () => {
  await make({ dialOnly: ['c3', 'c4'], relays: ['r1.example:7400'] })
  const closed = firewallAt('c3-n1')
  expect(closed.of('in')).toEqual([])
  expect(closed.of('inside')).toEqual(['c3 c3-n1.example:7100', 'c3 c3-n2.example:7100', 'clients c3-n1.example:7101'])
  const open = ['c1-n1', 'c1-n2', 'c2-n1', 'c2-n2'].map((node) => `c3 ${node}.example:7100`)
  expect(closed.of('out')).toEqual([...open, 'c3 r1.example:7400', 'c3 cp.example:443'])
  expect(closed.warnings).toEqual([expect.stringContaining('the links with c4 depend on one relay')])
  const other = firewallAt('c1-n1')
  expect(other.of('in')).toEqual(
    ['c2', 'c3', 'c4'].flatMap((from) => [1, 2].map((at) => `${from} c1-n${at}.example:7100`)),
  )
  expect(other.of('out').join()).not.toMatch(/c[34]-/)
  expect(other.warnings).toEqual([])
  const proxied = firewallAt('c3-n1', (text) => text.replace(/relays = .*/, 'proxy = true'))
  expect([proxied.of('out'), proxied.of('proxy')]).toEqual([[], [...open, 'c3 cp.example:443']])
  expect(proxied.warnings).toEqual([expect.stringContaining('no links without a relay')])
})

test('[RL8] the command needs no key of the node, and fails if it cannot read the learned addresses', async () => {
  await make({ dialOnly: ['c3'] })
  rmSync(join(fileOf('c3-n1'), '../node.key.json'))
  const { stdout } = await runBaton(['network', 'firewall', fileOf('c3-n1')])
  expect(stdout).toMatch(/It is outbound-only[\s\S]*^out +c3 +c4-n2.example:7100 +c4-n2$/m)
  mkdirSync(join(fileOf('c3-n1'), '../data/addresses.json'), { recursive: true })
  expect(await runBaton(['network', 'firewall', fileOf('c3-n1')])).toMatchObject({ status: 78 })
})

test.each([
  [{ dialOnly: ['c9'] }, 'names c9, which is not a cluster'],
  [{ dialOnly: ['all'] }, 'c1, c2, c3, c4 only dial, so they need a relay'],
  [{ relays: ['https://r.example'] }, 'leave out https://'],
  [{ relays: ['0.0.0.0:7400'] }, 'not a wildcard'],
  [{ relays: ['r:1', 'r:1'] }, 'names a relay twice'],
  [{ relays: ['r:1', 'r:2', 'r:3', 'r:4', 'r:5'] }, 'more than 4'],
])('[RL1, RL2] a new network with %j is refused', async (links, why) => {
  await expect(make(links)).rejects.toThrow(why)
})

test('[RL2] a configuration with wrong relays is refused', async () => {
  await make({ relays: ['r:1'] })
  const wrong = {
    '"r:1"': 'must be a list',
    '["r"]': 'host:port',
    '["r:1", "r:1"]': 'twice',
    '["0.0.0.0:1"]': 'wildcard',
  }
  for (const [relays, why] of Object.entries(wrong)) {
    const config = read('c1-n1', (text) => text.replace('["r:1"]', relays))
    expect(config.ok || config.error.message).toContain(why)
  }
})

test('[RL7] the folder of a relay has genesis and a unit, and an address with other words in it is refused', async () => {
  const { genesisFile } = await make({})
  const write = (listen: string) =>
    runBaton(['relay', 'write', join(folder, 'relay'), '--genesis', genesisFile, '--listen', listen])
  expect((await write('$HOME:7400')).stderr).toContain('must be "host:port"')
  await write('0.0.0.0:7400')
  expect(readFileSync(join(folder, 'relay/genesis.json'))).toEqual(readFileSync(genesisFile))
  expect(readFileSync(join(folder, 'relay/baton-relay.service'), 'utf8')).toMatch(
    /^ExecStart=\/bin\/sh -c 'exec baton relay run .* --listen 0.0.0.0:7400'$/m,
  )
})

test('[RL7] the unit of a relay on port 443 may listen there, and any other has no capability', () => {
  const capabilities = (port: number) => relayUnit('trade', { host: '0.0.0.0', port }, null).match(/^\w*Capabilit.*/gm)
  expect(capabilities(443)).toEqual([
    'CapabilityBoundingSet=CAP_NET_BIND_SERVICE',
    'AmbientCapabilities=CAP_NET_BIND_SERVICE',
  ])
  expect(capabilities(7400)).toEqual(['CapabilityBoundingSet='])
})
