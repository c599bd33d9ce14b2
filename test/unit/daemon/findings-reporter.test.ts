import type { Height, Round, Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeEvent } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Findings, Mastership } from '@baton/shared/formats/statements/types'
import type { Vote } from '@baton/shared/formats/votes/messages'
import { verifyStatement } from '@baton/shared/trust/statements'
import type { ControlNotice } from '@baton/shared/wire/control-link'
import { readEquivocation } from '@baton/shared/wire/findings'
import { expect, test, vi } from 'vitest'
import { reportFindings } from '../../../node-runtime/src/daemon/mastership/authority/findings-reporter.ts'
import { C1, C1A, C2, C2A, HASH_A, NETWORK, NODE, OPAQUE_JWS } from '../../support/samples/fixed-network.ts'
import { startJobs, testNode } from '../../support/test-node.ts'

const TOKEN = { generation: 0, epoch: 3 } as const
const OTHER = { generation: 0, epoch: 2 } as unknown as Token
const MASTER = {
  cluster: C2,
  ...OTHER,
  node: C2A,
  credential: { grant: OPAQUE_JWS, certificate: OPAQUE_JWS },
} as unknown as Mastership

function reporting(options: { leads?: boolean; connected?: boolean } = {}) {
  const { leads = true, connected = true } = options
  const control = { connected, send: (notice: ControlNotice) => sent.push(notice) > 0 }
  const sent: ControlNotice[] = []
  const election = { network: NETWORK, cluster: C1, node: C1A }
  const state = {
    config: { election },
    guard: { token: TOKEN, role: { kind: leads ? 'leading' : 'following' } },
    peers: { masterships: new Map([[C2, MASTER]]), superseded: [] },
    chain: { tokens: { masterships: new Map() } },
  } as unknown as NodeState
  const node = testNode({ state: () => state, identity: { keys: NODE } })
  reportFindings(node, control, 2)
  startJobs(node)
  return { node, sent, control }
}

function vote(height: number, block: Vote['block']): Vote {
  const at = { height: height as Height, round: 0 as Round }
  return {
    cluster: C2,
    generation: OTHER.generation,
    epoch: OTHER.epoch,
    ...at,
    type: 'prevote',
    block,
    signature: new Uint8Array(64).fill(7),
  }
}

function equivocation(height: number): NodeEvent {
  return { kind: 'equivocation', evidence: { cluster: C2, first: vote(height, HASH_A), second: vote(height, null) } }
}

function invalid(height: number, fault: 'transactions' | 'result' = 'transactions'): NodeEvent {
  const at = { height: height as Height, round: 1 as Round }
  return { kind: 'invalid-proposal', cluster: C2, token: OTHER as never, ...at, fault, why: 'wrong' }
}

async function statements(sent: readonly ControlNotice[]): Promise<Findings[]> {
  return Promise.all(
    sent.map(async (notice) => {
      if (notice.t !== 'findings') throw new Error(notice.t)
      const read = await verifyStatement('findings', notice.findings, [NODE.publicKey])
      if (!read.ok) throw new Error(read.why)
      return read.payload
    }),
  )
}

const pause = () => new Promise((resolve) => setTimeout(resolve, 20))

test('[NW4] the findings of a master are collected, signed and sent, with the credentials of the masters concerned', async () => {
  const { node, sent } = reporting()
  for (const event of [equivocation(5), invalid(6), equivocation(7)]) node.emit('event', event)
  await vi.waitFor(() => expect(sent).toHaveLength(1), { timeout: 10_000 })
  const [said] = await statements(sent)
  expect(said).toMatchObject({ cluster: C1, node: C1A, ...TOKEN, credentials: [MASTER.credential] })
  expect(said!.accusations).toEqual([{ cluster: C2, ...OTHER, node: C2A, height: 6, round: 1 }])
  expect(said!.evidence.map(({ height }) => height)).toEqual([5, 7])
  expect(readEquivocation(said!.evidence[0]!)).toEqual({ first: vote(5, HASH_A), second: vote(5, null) })
})

test('[NW4] findings that do not fit into one statement go into the next, and a flood is dropped', async () => {
  const { node, sent } = reporting()
  for (let height = 1; height <= LIMITS.findingsWaiting + 50; height++) node.emit('event', equivocation(height))
  const statementsNeeded = LIMITS.findingsWaiting / LIMITS.evidencePerStatement
  await vi.waitFor(() => expect(sent).toHaveLength(statementsNeeded), { timeout: 10_000 })
  await pause()
  const said = (await statements(sent)).flatMap(({ evidence }) => evidence.map(({ height }) => height))
  expect(said.sort((a, b) => a - b)).toEqual(Array.from({ length: LIMITS.findingsWaiting }, (_, index) => index + 1))
})

test('[NW4] nothing is reported by a node that is not master, or about an event without a culprit', async () => {
  const follower = reporting({ leads: false })
  const harmless = reporting()
  follower.node.emit('event', equivocation(5))
  harmless.node.emit('event', invalid(5, 'result'))
  await pause()
  for (const { sent } of [follower, harmless]) expect(sent).toEqual([])
})

test('[NW4] findings made while the authority is unreachable are sent when it is back', async () => {
  const { node, sent, control } = reporting({ connected: false })
  node.emit('event', equivocation(5))
  await pause()
  expect(sent).toEqual([])
  control.connected = true
  await vi.waitFor(() => expect(sent).toHaveLength(1), { timeout: 10_000 })
})
