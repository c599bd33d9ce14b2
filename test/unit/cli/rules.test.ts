import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { KnownNode, NodeStatus, RulesStatus } from '../../../node-runtime/src/api/node-service.ts'
import type { ApiServer } from '../../../node-runtime/src/api/server.ts'
import { createMemoryService, type MemoryService, QUIET_STATUS } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'
import { madeNetwork, TIMEOUT_MS } from './made-network.ts'
import { runBaton } from './run-baton.ts'

const file = madeNetwork()
let services: MemoryService[]
let apis: ApiServer[]
let rules: (RulesStatus | undefined)[]
/** Nodes that the others name, but that do not answer. */
let silent: KnownNode[]

beforeEach(async () => {
  const status = { version: 1, known: 2, named: { '2/c2': 9_000, '2/c3': 7_000 }, from: {} } as unknown as RulesStatus
  rules = [status, status]
  silent = []
  services = ['c1-n1', 'c2-n1'].map((node) => createMemoryService(node))
  apis = await Promise.all(
    services.map((service) =>
      startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} }),
    ),
  )
  for (const [at, service] of services.entries()) {
    const { status: shown } = service
    service.status = () =>
      ({ ...shown(), cluster: `c${at + 1}`, height: 1_000, rules: rules[at] }) as unknown as NodeStatus
    const nodes = apis.map((_, other) => ({
      cluster: `c${other + 1}`,
      node: `c${other + 1}-n1`,
      apiAddress: url(other),
    }))
    const { masters } = service
    service.masters = () => ({ ...masters(), nodes: [...(nodes as unknown as KnownNode[]), ...silent] })
    const { query } = service
    service.query = function* (path) {
      if (!path.startsWith('minter/')) return yield* query(path)
      yield
      return { path, height: 1_000, value: { mints: true, replacedBy: null } } as never
    }
  }
})
afterEach(async () => {
  await Promise.all(apis.map((api) => api.stop(0)))
})

const url = (at: number) => `127.0.0.1:${apis[at]!.address.port}`
const vote = (...more: string[]) =>
  runBaton(['rules', 'vote', '2', '--genesis', file('genesis.json'), '--url', url(0), ...more])
const owner = (cluster: string) => ['--owner-key', file('owners', `${cluster}.key.pem`)]
const sent = () =>
  services[0]!.submitted.map((bytes) => {
    const signed = decodeSigned(sha256, bytes)
    return signed.ok ? signed.value.transaction : null
  })

describe('baton rules', { timeout: TIMEOUT_MS }, () => {
  it('[LE19] shows the version in force, the known one, the votes and the agreed height', async () => {
    expect((await runBaton(['rules', '--url', url(0)])).stdout).toBe(
      `Version 1 of the ledger rules is in force at height 1000.
The program of c1-n1 knows version 2.

VERSION  BEGINS          VOTES
2        not agreed yet  c2 9000, c3 7000
`,
    )
    rules[0] = { ...rules[0]!, from: { 2: 9_000 } } as unknown as RulesStatus
    expect((await runBaton(['rules', '--url', url(0)])).stdout).toContain('2        at height 9000  c2 9000, c3 7000')
    const json = await runBaton(['rules', '--url', url(0), '--json'])
    expect(JSON.parse(json.stdout)).toEqual({ node: 'c1-n1', height: 1_000, ...rules[0] })
    rules[0] = QUIET_STATUS.rules
    expect((await runBaton(['rules', '--url', url(0)])).stdout).toContain('No member has voted')
  })

  it('[LE19] signs and submits the vote of the owner of any cluster', async () => {
    const outcome = await vote('--at', '9000', ...owner('c4'))
    expect(outcome).toMatchObject({ status: 0, stderr: '' })
    expect(outcome.stdout).toBe(
      `c4 has voted for version 2 of the ledger rules from height 9000 on (block 1).
2 of 4 members have voted for this height, and 3 are needed.
c3 has voted for height 7000: only votes for the same height count together.
`,
    )
    expect(sent()).toMatchObject([{ action: { kind: 'put', key: 'rules/2/c4', value: '9000' } }])
    rules[0] = { ...rules[0]!, named: { '2/c2': 9_000, '2/c3': 9_000 } } as unknown as RulesStatus
    expect((await vote('--at', '9000', ...owner('c4'))).stdout).toContain('So version 2 begins at height 9000.')
  })

  it('[LE19] a dry run needs no key, and sends nothing', async () => {
    expect(await vote('--at', '9000', '--dry-run')).toMatchObject({
      status: 0,
      stdout: expect.stringContaining('dry run: '),
    })
    expect(JSON.parse((await vote('--at', '9000', '--dry-run', '--json')).stdout)).toEqual({
      dryRun: true,
      version: 2,
      at: 9_000,
    })
    expect(sent()).toEqual([])
  })

  it('[LE19] refuses a height that is over, and with an explanation one that is close', async () => {
    for (const [at, why] of [
      ['1001', 'the chain has reached height 1000, and a vote counts only for a height that is not reached yet'],
      ['1100', 'height 1100 is only 100 blocks away: a supermajority of the members must vote before it'],
    ] as const) {
      const outcome = await vote('--at', at, ...owner('c1'))
      expect(outcome.status).toBe(65)
      expect(outcome.stderr).toContain(why)
      expect(outcome.stderr).toContain('vote for height 1120 or a later one')
    }
    expect((await vote('--at', '1001', '--yes', ...owner('c1'))).status).toBe(65)
    expect(sent()).toEqual([])
    expect((await vote('--at', '1100', '--yes', ...owner('c1'))).status).toBe(0)
    rules[0] = { ...rules[0]!, from: { 2: 9_000 } } as unknown as RulesStatus
    expect((await vote('--at', '9000', ...owner('c1'))).stderr).toContain('the members have agreed on version 2')
  })

  it('[LE19] names nodes with an old program, which --yes does not accept, and silent ones', async () => {
    silent = [{ cluster: 'c3', node: 'c3-n1', apiAddress: '127.0.0.1:1' }] as unknown as KnownNode[]
    const unsure = await vote('--at', '9000', ...owner('c1'))
    expect(unsure.status).toBe(65)
    expect(unsure.stderr).toContain('c3-n1 did not say whether their programs know version 2: no answer from')
    rules[1] = { ...rules[1]!, known: 1 }
    const old = await vote('--at', '9000', '--yes', ...owner('c1'))
    expect(old.status).toBe(65)
    expect(old.stderr).toContain('the programs of c2-n1 do not know version 2: these nodes would stop at that height')
    expect(sent()).toEqual([])
    rules[1] = rules[0]
    expect((await vote('--at', '9000', '--yes', ...owner('c1'))).status).toBe(0)
  })

  it('[LE19] refuses a key that has no vote', async () => {
    await runBaton(['key', 'create', '--out', file('other.json')])
    const stranger = await vote('--at', '9000', '--owner-key', file('other.json'))
    expect(stranger.stderr).toContain('the key that signed is not an owner key of this network')
    services[0]!.query = function* (path) {
      yield
      return { path, height: 1_000, value: { mints: false, replacedBy: 'another key' } } as never
    }
    expect((await vote('--at', '9000', ...owner('c1'))).stderr).toContain('has no vote: another key has replaced it')
    expect(sent()).toEqual([])
  })
})

describe('baton application vote', { timeout: TIMEOUT_MS }, () => {
  const MODULE = join(import.meta.dirname, '../../../node-runtime/samples/shipments/shipments-1.mjs')

  /** @param hasLoaded is told which node is asked, and for which time */
  function voteWhileLoading(hasLoaded: (node: number, asked: number) => boolean, ...more: string[]) {
    rules = rules.map((status) => ({ ...status!, version: 4, known: 4 }))
    const genesis = sha256(readFileSync(file('genesis.json')))
    for (const [at, service] of services.entries()) {
      const { status } = service
      let asked = 0
      service.status = () => {
        const installed = hasLoaded(at, ++asked) ? [sha256(readFileSync(MODULE))] : []
        return { ...status(), genesis, application: { first: null, agreed: [], votes: {}, installed } }
      }
    }
    const { submit } = services[0]!
    services[0]!.submit = async (...given) => {
      const answer = await submit(...given)
      return { ...answer, receipt: { ...answer.receipt, data: { member: 'c1', same: 1, needed: 3 } } } as never
    }
    const options = ['--at', '9000', '--genesis', file('genesis.json'), '--url', url(0), ...owner('c1')]
    return runBaton(['application', 'vote', MODULE, ...options, ...more])
  }

  it('[LE38] waits for a node that has not yet loaded a module that was just installed', async () => {
    expect(await voteWhileLoading((node, asked) => node === 0 || asked > 2)).toMatchObject({ status: 0, stderr: '' })
    expect(sent()).toMatchObject([{ actions: [{ kind: 'vote-application', from: 9_000 }] }])
  })

  it('[LE38] with --yes, waits for no second node', async () => {
    const hasLoaded = vi.fn((node: number) => node === 0)
    expect(await voteWhileLoading(hasLoaded, '--yes')).toMatchObject({ status: 0 })
    expect(hasLoaded.mock.calls.filter(([node]) => node === 1)).toHaveLength(1)
  })

  it('[LE38] refuses when a node does not get the module', async () => {
    expect((await voteWhileLoading((node) => node === 0)).stderr).toContain('c2-n1 lack the module')
    expect(sent()).toEqual([])
  })
})
