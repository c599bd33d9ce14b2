import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NetworkId } from '@baton/shared/base/ids'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { ChainProgress, KnownNode, MastersAnswer, NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import type { ApiServer } from '../../../node-runtime/src/api/server.ts'
import { keepSeenPeers } from '../../../node-runtime/src/daemon/status/seen-peers.ts'
import { chainLine, chainOf } from '../../../node-runtime/src/operator/status/network-lines.ts'
import { type Surveyed, surveyOnce } from '../../../node-runtime/src/operator/status/survey.ts'
import { overviewOfSurvey } from '../../../node-runtime/src/operator/status/survey-overview.ts'
import { viewForeign, viewNetwork } from '../../../node-runtime/src/operator/status/view.ts'
import { ownNodes } from '../../../node-runtime/src/setup/config/own-node.ts'
import { OWNER_C1 } from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'
import { createMemoryService, type MemoryService, QUIET_STATUS } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'
import { runBaton } from './run-baton.ts'

/** The tests start processes, which takes half a second each on a busy machine. */
const TIMEOUT_MS = 30_000

const MOVES: ChainProgress = { lastBlockMsAgo: 400, stands: null }
const STALLED: ChainProgress = {
  lastBlockMsAgo: 85_000,
  stands: { since: Date.parse('2026-12-22T12:01:33Z') as never, why: 'c2 is missing', missing: [] },
}

function statusOf(node: string, change: Partial<NodeStatus> = {}): NodeStatus {
  const cluster = node.slice(0, 2)
  const token = { generation: 0, epoch: 1 }
  return {
    ...QUIET_STATUS,
    node,
    cluster,
    site: 'x',
    role: 'master',
    height: 9,
    syncSet: [node],
    chain: MOVES,
    ...token,
    ...change,
  } as never
}

let apis: ApiServer[] = []
let folder: string
/** What the first node knows of the others. */
let known: MastersAnswer
let services: MemoryService[]

/** Two nodes that answer, a silent one, and one that nobody has seen. */
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'baton-status-'))
  const statuses = [statusOf('c1-n1'), statusOf('c1-n2', { role: 'standby', height: 7 as never })]
  services = statuses.map((status) => ({ ...createMemoryService(status.node), status: () => status }))
  apis = await Promise.all(
    services.map((service) =>
      startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} }),
    ),
  )
  const nodes = [
    { cluster: 'c1', node: 'c1-n1', apiAddress: url(0) },
    { cluster: 'c1', node: 'c1-n2', apiAddress: url(1) },
    { cluster: 'c2', node: 'c2-n1', apiAddress: '127.0.0.1:1' },
  ] as unknown as KnownNode[]
  const unseen = [{ cluster: 'c2', node: 'c2-n2' }] as unknown as KnownNode[]
  known = { network: 'trade' as NetworkId, masters: [], nodes, unseen }
  services[0]!.masters = () => known
  services[1]!.health = () => ({
    healthy: false,
    reasons: [{ code: 'stalled', why: 'its disk is slow' }],
    warnings: [],
  })
})
afterEach(async () => {
  await Promise.all(apis.map((api) => api.stop(0)))
  rmSync(folder, { recursive: true })
})

const url = (index: number) => `127.0.0.1:${apis[index]!.address.port}`
const NETWORK = `No other member is heard by c1-n1, c1-n2.
It is unknown whether the chain moves: height 9, last block 0.4 s ago.
To do: Fix the network of c1-n1, c1-n2: links, firewalls and proxies. Start c2-n1, c2-n2.

CLUSTER  NODE   SITE  ROLE     EPOCH  HEIGHT  LAG  SYNC SET  HEALTH
c1       c1-n1  x     master   1      9       0    c1-n1     ok
c1       c1-n2  x     standby  1      7       2    c1-n2     stalled
c2       c2-n1  -     silent   -      -       -    -         no answer
c2       c2-n2  -     silent   -      -       -    -         no answer

c1-n2  stalled: its disk is slow
c2-n1  silent: no answer from http://127.0.0.1:1: the connection was refused
c2-n2  silent: no node in reach knows the address of its API: it has not run since they started

Disks: the growth is not known yet.
Verifier of signatures: OpenSSL.
`

describe('baton status', { timeout: TIMEOUT_MS }, () => {
  it('shows the whole network from the address of one node, and a silent node is a row, not a failure', async () => {
    expect(await runBaton(['status', '--url', url(0)])).toEqual({ status: 0, stdout: NETWORK, stderr: '' })
  })

  it('[SG10] says first whether a validator votes, and then what else is wrong', async () => {
    const standing = { id: 'hub', height: 9, lastBlockMsAgo: 0, stalled: false, missedInRow: 0, membership: 'in' }
    const chain = { height: 9, result: '', signed: 9, blocks: 8, missed: 0, evidence: 0, accusedAt: null, standing }
    const voting = { state: 'votes', why: null, chain: { ...standing, blocks: 8, missed: 0 } }
    const status = statusOf('c1-n1', { engine: { kind: 'cometbft', problem: null, chain }, voting } as never)
    services[0]!.status = () => status
    known = { ...known, nodes: known.nodes.slice(0, 2), unseen: [] }
    const { stdout } = await runBaton(['status', '--url', url(0)])
    expect(stdout).toMatch(/^c1 votes in its chain\..*\nc1-n2 reports a problem\..*\nTo do: /)
  })

  it('[SG8] names an asked node of another network, and fails if that validator does not vote', async () => {
    const voting = { state: 'held-back', why: 'its engine is behind', chain: null }
    const engine = { kind: 'cometbft', problem: voting.why, chain: null }
    services[0]!.status = () => statusOf('c1-n1', { network: 'trade' } as never)
    services[1]!.status = () => statusOf('c9-n1', { network: 'hub', engine, voting } as never)
    const both = `${url(0)},${url(1)}`
    const { status, stdout } = await runBaton(['status', '--url', both])
    expect(status).toBe(78)
    expect(stdout).toContain(`Another network, hub, has c9-n1. To see that one: baton status --url ${url(1)}`)
    expect(stdout).toContain('NOT VOTING: c9')
  })

  it('[DG3] --check judges the chain of each asked network, in any order', async () => {
    services[0]!.status = () => statusOf('c1-n1', { network: 'trade' } as never)
    services[1]!.health = () => ({ healthy: true, reasons: [], warnings: [] })
    const check = async (chain: ChainProgress, ...order: number[]) => {
      services[1]!.status = () => statusOf('c9-n1', { network: 'hub', height: 70, chain } as never)
      return runBaton(['status', '--check', '--url', order.map(url).join()])
    }
    expect((await check(MOVES, 0, 1)).status).toBe(0)
    expect((await check(STALLED, 1, 0)).status).toBe(76)
    const { status, stdout } = await check(STALLED, 0, 1)
    expect(status).toBe(76)
    expect(stdout).toMatch(/^The chain moves: height 9,.*^Another network, hub,.*^THE CHAIN HAS STALLED .* height 70/ms)
  })

  it('finds the node of this host by its configuration', async () => {
    const lines = [
      'node = "c1-n1"',
      'cluster = "c1"',
      'data = "."',
      'genesis = "genesis.json"',
      'certificate = "c.jws"',
    ]
    const tables = [
      '[listen]',
      `api = "${url(0).replace('127.0.0.1', '0.0.0.0')}"`,
      '[authority]',
      'url = "http://127.0.0.1:1"',
    ]
    writeFileSync(join(folder, 'baton.toml'), [...lines, ...tables].join('\n'))
    expect(await runBaton(['status'], { cwd: folder })).toEqual({ status: 0, stdout: NETWORK, stderr: '' })
    // The others are silent, and the control plane cannot name any that answers.
    const others = known.nodes.filter(({ cluster }) => cluster === 'c2')
    known = { ...known, nodes: [known.nodes[0]!, ...others] }
    const { stdout } = await runBaton(['status'], { cwd: folder })
    expect(stdout).toMatch(/^No other member is heard by c1-n1\.\nIt is unknown whether the chain moves/)
    expect(stdout, 'no chain moves without c1').not.toContain('Perhaps only the nodes that answer are cut off')
    expect(stdout).not.toContain('no master')
  })

  it('[DG4] names the configured peers whose hosts refuse, if no node answers', async () => {
    const peer = (node: string, address: string) => `{ node = "${node}", cluster = "c1", address = "${address}" }`
    const peers = `peers = [${peer('c1-n2', '127.0.0.1:1')}, ${peer('c1-n3', url(1))}]`
    writeFileSync(join(folder, 'baton.toml'), `node = "c1-n1"\ncluster = "c1"\n${peers}\nlisten.api = "127.0.0.1:1"`)
    const { stdout } = await runBaton(['status'], { cwd: folder })
    expect(stdout).toMatch(/Start c1-n1\..*Start c1-n2\./s)
    expect(stdout).not.toContain('c1-n3')
  })

  /** A stopped node in the folder, with the ports that `network init` gives. Its one peer has its API at `peerApi`. */
  async function deadNode(node: string, network: string, peerApi?: string): Promise<void> {
    const closed = createServer().listen(0, '127.0.0.1')
    await once(closed, 'listening')
    const { port } = closed.address() as AddressInfo
    await once(closed.close(), 'close')
    const peer = `{ node = "c1-n1", cluster = "c1", address = "127.0.0.1:${Number(peerApi?.split(':')[1]) - 1}" }`
    const lines = [
      `node = "${node}"`,
      `cluster = "${node.slice(0, 2)}"`,
      `peers = [${peerApi === undefined ? '' : peer}]`,
      `listen = { peer = "127.0.0.1:${port - 1}", api = "127.0.0.1:${port}" }`,
    ]
    writeFileSync(join(folder, 'baton.toml'), lines.join('\n'))
    writeFileSync(join(folder, 'genesis.json'), JSON.stringify({ network }))
  }

  it('[DG2] finds the peers of a dead node on loopback without a control plane', async () => {
    for (const [at, service] of services.entries())
      service.status = () => statusOf(`c1-n${at + 1}`, { network: 'trade' } as never)
    await deadNode('c1-n3', 'trade', url(0))
    const { stdout } = await runBaton(['status'], { cwd: folder })
    expect(stdout).toMatch(/^c1 +c1-n1 +x +master.*^c1 +c1-n2 +x.*^c1 +c1-n3 +- +silent/ms)
  })

  it('[DG2] finds the peers of a dead node at the addresses of their last greetings', async () => {
    services[0]!.status = () => statusOf('c1-n1', { network: 'trade' } as never)
    await deadNode('c1-n3', 'trade')
    const dataFolder = join(folder, 'data')
    mkdirSync(dataFolder)
    const apis = new Map(Object.entries({ 'c1-n1': url(0), 'c1-n4': '%:1' }))
    const open = () =>
      [...apis.keys()].map((node) => ({ cluster: 'c1', node, certificate: { key: OWNER_C1.publicKey } }))
    const runs: Promise<void>[] = []
    const node = testNode({
      config: { dataFolder },
      links: () => ({ open }),
      job: (_: object, run: () => Promise<void>) => runs.push(run()),
    })
    keepSeenPeers(node, { peers: () => apis as never }, apis as never)
    await Promise.all(runs)
    expect((await runBaton(['status'], { cwd: folder })).stdout).toMatch(/^c1 +c1-n1 +x +master/m)
  })

  it('[DG3] --json has the diagnosis of each network that counts for the exit status', async () => {
    services[0]!.status = () => statusOf('c1-n1', { network: 'trade' } as never)
    services[1]!.status = () => statusOf('c9-n1', { network: 'hub', chain: STALLED } as never)
    const { status, stdout } = await runBaton(['status', '--check', '--json', '--url', `${url(0)},${url(1)}`])
    const lines = stdout.trim().split('\n')
    expect([status, lines.length]).toEqual([76, 2])
    expect(JSON.parse(lines[0]!)).toMatchObject({
      network: { diagnosis: { chain: 'moves' } },
      otherNetworks: [{ name: 'hub', diagnosis: { chain: 'stands' } }],
    })
  })

  it('[DG2] counts a dead node of this host for the network of its genesis', async () => {
    services[0]!.status = () => statusOf('c1-n1', { network: 'trade' } as never)
    await deadNode('c9-n1', 'hub')
    const own = ownNodes([join(folder, 'baton.toml')])
    const options = { urls: [url(0), own[0]!.url], own, onlyGiven: true }
    const { nodes, foreign } = await surveyOnce(options)
    expect([nodes.map(({ node }) => node), [...foreign]]).toEqual([['c1-n1'], [['hub', [own[0]!.url]]]])
    const other = await surveyOnce({ ...options, network: 'hub', urls: foreign.get('hub')! })
    const { lines, diagnosis } = viewForeign('hub', other, false)
    expect(diagnosis.chain).toBe('unknown')
    expect(lines.join('\n')).toMatch(/^Another network, hub, has c9-n1\.$.*Start c9-n1\./ms)
  })

  it('does not call a node silent whose API is closed, but whose links are open', async () => {
    const token = { generation: 0, epoch: 4 }
    const master = { cluster: 'c2', node: 'c2-n1', recovering: false, apiAddress: null, ...token }
    const runs = { cluster: 'c2', node: 'c2-n1', apiAddress: '127.0.0.1:1', linked: true, height: 9 }
    known = {
      network: 'trade',
      masters: [master],
      nodes: [{ ...runs, node: 'c2-n2', height: undefined }, runs],
    } as never
    const { status, stdout } = await runBaton(['status', '--url', url(0)])
    expect(status).toBe(0)
    expect(stdout).toContain(`
c2       c2-n1  -     master  4      9       -    -         runs
c2       c2-n2  -     -       -      -       -    -         runs

c2-n1, c2-n2  runs: nodes that answer are linked with it, but its API does not answer this host
`)
  })

  it('does not say that a node runs whose links have closed while it was asked', async () => {
    const withLink = { ...known, nodes: known.nodes.map((node) => ({ ...node, linked: true })) }
    const answers = [withLink]
    services[0]!.masters = () => answers.pop() ?? known
    expect((await runBaton(['status', '--url', url(0)])).stdout).toBe(NETWORK)
  })

  it('[LM7] does not blame the network for the links of a node that has stopped for its disk', async () => {
    const lacks = (node: string, other: string) => () =>
      statusOf(node, { peers: { unreached: [{ node: other, site: 'x' }] } } as never)
    services[0]!.status = lacks('c1-n1', 'c1-n2')
    services[1]!.status = lacks('c1-n2', 'c1-n1')
    services[1]!.health = () => ({
      healthy: false,
      reasons: [{ code: 'disk-stopped', why: 'the disk is full' }],
      warnings: [],
    })
    const { stdout } = await runBaton(['status', '--url', url(0)])
    expect(stdout).toContain('c1-n2  disk-stopped: the disk is full')
    expect(stdout).not.toContain('check the network')
  })

  it('names the sites and nodes without a link, and the round trips', async () => {
    const lost = ['c2-n1', 'c2-n2'].map((node) => ({ node, site: 'z' }))
    const tells = (node: string, site: string, unreached: object[], sites: object[]) => () =>
      statusOf(node, { site, peers: { unreached }, roundTrips: { sites, controlPlaneMs: 42.4 } } as never)
    services[0]!.status = tells('c1-n1', 'x', [...lost, { node: 'c1-n2', site: 'y' }], [{ site: 'x', ms: 0.2 }])
    services[1]!.status = tells('c1-n2', 'y', lost, [{ site: 'x', ms: 30.6 }])
    const { stdout } = await runBaton(['status', '--url', url(0)])
    expect(stdout).toMatch(/^c2 +c2-n1 +z +silent/m)
    expect(stdout).toContain(`
No node that answers has a link with site z (c2-n1, c2-n2): down, or cut off.
c1-n1  no link with site y (c1-n2): check`)
    expect(stdout).toContain(
      'Round trips: within x 0.2 ms, x to y 31 ms, x to the control plane 42 ms, y to the control plane 42 ms.',
    )
  })

  it('names the verifier of signatures, and the nodes where they differ', async () => {
    const said = async (...verifiers: readonly string[]) => {
      for (const [at, verifier] of verifiers.entries())
        services[at]!.status = () => statusOf(`c1-n${at + 1}`, { verifier } as never)
      const survey = await surveyOnce({ urls: [url(0), url(1)], onlyGiven: true })
      return /^Verifier.*/m.exec(viewNetwork(survey, { json: false, onlyGiven: true }).lines.join('\n'))?.[0]
    }
    expect(await said('libsodium', 'libsodium')).toBe('Verifier of signatures: libsodium.')
    expect(await said('libsodium', 'OpenSSL')).toBe('Verifier of signatures: libsodium on c1-n1; OpenSSL on c1-n2.')
    expect((await runBaton(['status', '--url', url(0)])).stdout).toMatch(
      /^Verifier of signatures: libsodium on c1-n1;/m,
    )
  })

  it('[RL7] names a closed port and the relays, and advises to start no node that has shown that it runs', async () => {
    const unreached = ['c2-n1', 'c2-n2'].map((node) => ({ node, site: null, runs: true, why: 'open its port' }))
    const tells = (node: string, other: string, problem: string | null) => () => {
      const links = {
        relays: [
          { address: 'r:1', problem: null },
          { address: 'r:2', problem },
        ],
        relayed: [{ node: other, relay: 'r:1', aroundCut: true }],
      }
      return statusOf(node, { peers: { unreached }, links } as never)
    }
    services[0]!.status = tells('c1-n1', 'c1-n2', 'it is silent')
    services[1]!.status = tells('c1-n2', 'c1-n1', null)
    const { stdout } = await runBaton(['status', '--url', url(0)])
    expect(stdout).toContain('c1-n1, c1-n2  no link with c2-n1, c2-n2: open its port')
    expect(stdout).not.toMatch(/start|down, or cut off|c2.* silent/i)
    expect(stdout).toContain(
      'Relay r:1 carries 1 link, 1 around a cut.\nRelay r:2 carries 0 links. No session with c1-n1: it is silent.',
    )
  })

  it('calls no node ok that is cut off, and does not take its word that the chain moves', async () => {
    const warnings = [{ code: 'no-quorum', why: 'too few' }]
    for (const service of services) service.health = () => ({ healthy: true, reasons: [], warnings })
    const { stdout } = await runBaton(['status', '--url', url(0)])
    expect(stdout).toMatch(/^It is unknown whether the chain moves/m)
    expect(stdout).toMatch(/c1-n1 +cannot-vote,no-quorum$/m)
  })

  it('[SP2] says where the chain continues in a split, and advises to start no node that runs', async () => {
    const split = { state: 'continues', sites: ['x', 'z'], side: ['z'], running: ['c2-n1'] }
    services[0]!.status = () => statusOf('c1-n1', { split } as never)
    const { stdout } = await runBaton(['status', '--url', url(0)])
    expect(stdout).toMatch(/^The network is split \(sites: x, z\)\.\nThe chain continues at z\./)
    expect(stdout).toMatch(/^c2 +c2-n1 .* beyond the cut$/m)
    expect(stdout).not.toMatch(/no master|c2-n1 {2}silent/)
  })

  it('[RC4] names the command that gives up a lost side only if no node has a sign of life from that side', async () => {
    const lost = { state: 'side-lost', sites: ['z'], clusters: ['c2'], lost: ['c2-n1'] }
    const printed = async (...splits: (object | null)[]) => {
      for (const [at, split] of splits.entries())
        services[at]!.status = () => statusOf(`c1-n${at + 1}`, { split } as never)
      return (await runBaton(['status', '--url', url(0)])).stdout
    }
    expect(await printed(lost, lost), 'the nodes reach a quorum').not.toContain('recovery continue')
    for (const service of services)
      service.health = () => ({ healthy: false, reasons: [{ code: 'side-lost', why: '' }], warnings: [] })
    expect(await printed(lost, lost)).toMatch(
      /Then nothing is lost.*\n.*\n {2}baton status\n.*lost for good.*\n {2}baton recovery continue c2\n/,
    )
    expect(await printed(lost, null)).not.toContain('recovery continue')
    known = { ...known, nodes: known.nodes.map((node) => ({ ...node, linked: true })) }
    expect(await printed(lost, lost)).not.toContain('recovery continue')
  })

  it('says from every host why a node has ended, if the node could tell the others', async () => {
    const full = { cluster: 'c2', node: 'c2-n1', apiAddress: '127.0.0.1:1', ended: 'STORAGE_FULL' }
    const newer = { ...full, node: 'c2-n2', ended: 'OF_A_NEWER_VERSION' }
    known = { network: 'trade', masters: [], nodes: [full, newer] } as never
    const { stdout } = await runBaton(['status', '--url', url(0)])
    expect(stdout).toMatch(
      /^c2-n1 {2}silent: .* refused; it has ended with STORAGE_FULL: the disk is full.* free space/m,
    )
    expect(stdout).toMatch(/^c2-n2 {2}silent: .* it has ended with OF_A_NEWER_VERSION$/m)
  })

  it('prints one JSON object for each node that was asked, and the network with the first one', async () => {
    const { stdout } = await runBaton(['status', '--json', '--url', url(0)])
    expect(JSON.parse(stdout)).toMatchObject({
      url: url(0),
      status: { node: 'c1-n1', role: 'master' },
      health: { healthy: true },
      network: {
        diagnosis: { chain: 'unknown', cause: 'alone' },
        chain: { height: 9, stands: null },
        nodes: [{ node: 'c1-n1' }, { node: 'c1-n2', health: { healthy: false } }, { node: 'c2-n1' }, { node: 'c2-n2' }],
      },
    })
  })

  it('shows only the nodes of several --url, and fails after the table if one is silent', async () => {
    const { status, stdout } = await runBaton(['status', '--url', `${url(1)},127.0.0.1:1`])
    expect(status).toBe(69)
    expect(stdout).toBe(`The nodes that answer do not know the master of c1.
It is unknown whether the chain moves: height 7, last block 0.4 s ago.
To do: Start all its nodes. A new cluster has no master until its founder runs.
  If that does not help: Fix the network of c1-n2: links, firewalls and proxies.

CLUSTER  NODE         SITE  ROLE     EPOCH  HEIGHT  SYNC SET  HEALTH
c1       c1-n2        x     standby  1      7       c1-n2     stalled
-        127.0.0.1:1  -     silent   -      -       -         no answer

c1-n2  stalled: its disk is slow

Disks: the growth is not known yet.
Verifier of signatures: OpenSSL.
`)
  })

  it('[DG3] tells by its exit status whether the chain moves, but only with --check', async () => {
    const exits = async () => {
      const runs = [[], ['--check']].map((more) => runBaton(['status', '--url', url(0), ...more]))
      return (await Promise.all(runs)).map(({ status }) => status)
    }
    expect(await exits(), 'c2 is silent').toEqual([0, 69])
    known = { ...known, nodes: known.nodes.slice(0, 2), unseen: [] }
    services[1]!.health = () => ({ healthy: true, reasons: [], warnings: [] })
    expect(await exits()).toEqual([0, 0])
    services[0]!.status = () => statusOf('c1-n1', { chain: STALLED })
    expect(await exits()).toEqual([0, 76])
  })

  it('[DG2] names the masters whose results differ, also if their programs do not compare them', async () => {
    for (const [at, service] of services.entries())
      service.status = () => statusOf(`c${at + 1}-n1`, { chain: STALLED, resultHash: `result ${at}` as never })
    const { stdout } = await runBaton(['status', '--url', `${url(0)},${url(1)}`])
    expect(stdout).toMatch(
      /^Masters have different results of the last block: c1-n1 ≠ c2-n1\. \(block 9\)\nTHE CHAIN HAS STALLED/,
    )
    // A cluster of one node cannot be rebuilt, and waiting does not help.
    expect(stdout).toContain('To do: See docs/ledger/applications.md#if-results-differ.')
  })

  it('shows one view after the other with --watch, until it is interrupted', async () => {
    let seen = ''
    const { stdout } = await runBaton(['status', '--watch', '--url', url(0)], {
      onOutput: (text, signal) => {
        seen += text
        if (seen.startsWith(`${NETWORK}\n${NETWORK}`)) signal('SIGINT')
      },
    })
    expect(stdout).toBe(`${NETWORK}\n${NETWORK}\n`)
  })
})

describe('the first line of baton status', () => {
  const now = Date.parse('2026-12-22T12:02:58Z')
  const lineOf = (...statuses: NodeStatus[]) => {
    const nodes = statuses.map(
      (status): Surveyed => ({
        ...status,
        url: null,
        why: '',
        linked: null,
        answer: { status, health: { healthy: true, reasons: [], warnings: [] }, overview: null, stale: null },
      }),
    )
    return chainLine(diagnose(overviewOfSurvey(nodes)), chainOf(statuses), now)
  }

  it('says since when the chain has stalled, and why', () => {
    expect(lineOf(statusOf('c1-n1', { chain: STALLED }))).toBe(
      'THE CHAIN HAS STALLED since 12:01:33 UTC (85 s) at height 9: c2 is missing.',
    )
  })

  it('does not believe a node that is cut off: it lags, or the other masters know better', () => {
    const cutOff = statusOf('c1-n1', { chain: STALLED })
    expect(lineOf(cutOff, statusOf('c2-n1', { height: 10 as never }))).toMatch('The chain moves: height 10')
    expect(lineOf(cutOff, statusOf('c2-n1'), statusOf('c3-n1'))).toMatch('The chain moves')
    expect(lineOf(cutOff, statusOf('c2-n1', { chain: STALLED }), statusOf('c3-n1'))).toMatch('THE CHAIN HAS STALLED')
  })

  it('believes a standby only if no master answers', () => {
    const standby = statusOf('c1-n2', { role: 'standby', chain: STALLED })
    expect(lineOf(standby)).toMatch('THE CHAIN HAS STALLED')
    expect(lineOf(standby, statusOf('c1-n1'))).toMatch('The chain moves')
  })
})
