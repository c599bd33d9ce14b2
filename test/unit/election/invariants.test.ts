import type { Instant, Jws, Ms } from '@baton/shared/base/ids'
import type { ElectionInput, InputName } from '@baton/shared/core/mastership/election/inputs'
import { brokenInState, brokenInStep } from '@baton/shared/core/mastership/election/invariants'
import { electionStep } from '@baton/shared/core/mastership/election/machine'
import type { ElectionStep } from '@baton/shared/core/mastership/election/outputs'
import { TRANSITIONS } from '@baton/shared/core/mastership/election/transitions'
import type { ElectionState, Role } from '@baton/shared/core/mastership/election/types'
import { describe, expect, it } from 'vitest'
import { A, B, C, grantOf, heartbeatOf, LoneNode, MASTER_TTL, token, viewOf } from './lone-node.ts'

/** A node in each role, brought there by the machine itself. */
const IN_ROLE: Record<Exclude<Role['kind'], 'starting'>, () => LoneNode> = {
  follower: () => new LoneNode().following(),
  suspecting: () => {
    const node = new LoneNode().following({ syncSet: [A, C] })
    node.killMaster()
    return node
  },
  preVoting: () => {
    const node = new LoneNode().following()
    node.killMaster()
    return node
  },
  claiming: () => {
    const node = IN_ROLE.preVoting()
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    return node
  },
  master: () => new LoneNode().leading(),
  resigning: () => {
    const node = new LoneNode().leading()
    node.feed({ kind: 'resign', to: null, leaving: false })
    return node
  },
  stopped: () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'resign', to: null, leaving: true })
    return node
  },
  frozen: () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'grantSeen', ...grantOf(C, 1) })
    return node
  },
}

function inputs(node: LoneNode): Record<Exclude<InputName, 'started'>, ElectionInput> {
  const own = node.state.own?.token ?? token(0)
  const preVote = { t: 'preVote', token: own, attempt: 1, durableIndex: 5 as never, lost: false } as const
  const refusal = { ok: false, code: 'MASTER_ALIVE', why: '', retryAfterMs: 5, state: null } as const
  return {
    grantSeen: { kind: 'grantSeen', ...grantOf(C, 9) },
    view: { kind: 'view', view: viewOf(grantOf(A, 1, { version: 15 as never, syncSet: [A] })) },
    claimReply: { kind: 'claimReply', request: node.state.counters.request - 1, outcome: refusal },
    linkUp: { kind: 'linkUp', peer: A },
    linkDown: { kind: 'linkDown', peer: C },
    probeResult: { kind: 'probeResult', peer: A, result: 'open' },
    heartbeat: { kind: 'heartbeat', from: A, message: heartbeatOf({ role: 'master', token: own }) },
    preVote: { kind: 'preVote', from: C, message: preVote },
    preVoteAnswer: { kind: 'preVoteAnswer', from: C, message: node.answer(true) },
    handover: { kind: 'handover', from: A, token: own, to: B, resignation: 'resignation' as Jws },
    challenged: { kind: 'challenged', challenge: 'challenge' },
    authorityUp: { kind: 'authorityUp' },
    authorityDown: { kind: 'authorityDown' },
    revoked: { kind: 'revoked', nodes: [A, B] },
    configured: {
      kind: 'configured',
      config: { ...node.state.settings, heartbeatMs: 10 as Ms, suspectAfterMs: 40 as Ms },
    },
    sessionClosed: { kind: 'sessionClosed', node: A },
    wantReport: { kind: 'wantReport' },
    heardByAuthority: { kind: 'heardByAuthority', report: 1, version: 1 as never },
    logStatus: { kind: 'logStatus', log: { ...node.state.log, complete: false } },
    logLost: { kind: 'logLost' },
    stalled: { kind: 'stalled', ms: 10_000 },
    resign: { kind: 'resign', to: null, leaving: true },
    sealed: { kind: 'sealed', token: own },
    resignationSigned: { kind: 'resignationSigned', token: own, resignation: 'resignation' as Jws },
    timer: { kind: 'timer', name: 'tick' },
  }
}

describe('the transition table', () => {
  const roles = Object.keys(IN_ROLE) as (keyof typeof IN_ROLE)[]
  const cells = roles.flatMap((role) =>
    (Object.keys(TRANSITIONS[role]) as InputName[])
      .filter((name) => name !== 'started')
      .map((name) => [role, name] as const),
  )

  it.each(roles)('[EL5] brings a node into role %s', (role) => {
    expect(IN_ROLE[role]().role()).toBe(role)
  })

  it.each(cells)('[EL5] %s on %s: leads only to an allowed role', (role, name) => {
    for (const late of [0, 5 * MASTER_TTL]) {
      const node = IN_ROLE[role]()
      node.now += late
      const input = inputs(node)[name as Exclude<InputName, 'started'>]
      expect(() => node.feed(input)).not.toThrow()
      expect([role, ...TRANSITIONS[role][name]]).toContain(node.role())
    }
  })

  it('[EL5] refuses every input before `started`, and `started` twice', () => {
    const node = new LoneNode()
    expect(() => node.feed({ kind: 'authorityDown' })).toThrow('role starting')
    node.started()
    expect(() => node.started()).toThrow('started in role follower')
  })
})

describe('the invariants', () => {
  const following = new LoneNode().following()
  const leading = new LoneNode().leading()
  const broken = (before: ElectionState, input: ElectionInput, change: Partial<ElectionStep>): string[] =>
    brokenInStep(before, input, {
      ...electionStep(before, input, { now: 10_001 as Instant, wallClock: 0 as never }),
      ...change,
    })
  const quiet: ElectionInput = { kind: 'authorityDown' }

  it('[EL5] hold for every step of the machine', () => {
    expect(brokenInState(leading.state)).toEqual([])
    expect(broken(following.state, quiet, {})).toEqual([])
  })

  it('[EL5] detect a token that decreases', () => {
    const own = { token: token(0), node: A }
    const found = broken(following.state, quiet, { state: { ...following.state, own, grant: null } })
    expect(found).toContain('EL5: tokens never fall')
  })

  it('[EL5] detect a new token that was not written', () => {
    const input: ElectionInput = { kind: 'grantSeen', ...grantOf(C, 2) }
    expect(broken(following.state, input, { write: [] })).toContain(
      'EL5: a new token is written in the step that takes it',
    )
  })

  it('[EL5] detect a master without a grant', () => {
    const own = { token: token(1), node: B }
    const role: Role = { kind: 'master', token: token(1), since: 1 as Instant }
    const found = broken(following.state, quiet, { state: { ...following.state, own, grant: null, role } })
    expect(found).toContain('EL5: a node becomes master only by a grant, or by resuming after a restart')
    expect(found).toContain('RG8: a token never changes its node')
    expect(found).toContain('no transition from follower to master on authorityDown')
  })

  it('[EL5] detect a master that steps down without saying so', () => {
    const found = broken(leading.state, { kind: 'grantSeen', ...grantOf(C, 3) }, { send: [] })
    expect(found).toContain('EL5: a node that is no longer master steps down')
  })

  it('[RG3] detect a resignation that was signed before the guard stopped', () => {
    const resignation = { ...token(2), node: B, to: C } as never
    const found = broken(leading.state, quiet, { send: [{ kind: 'signResignation', resignation }] })
    expect(found).toContain('RG3: a resignation is signed after the guard has stopped')
  })

  it('[EL6] detect a claim of a node with an incomplete log', () => {
    const node = IN_ROLE.claiming()
    const { claim, request } = node.claims()[0]!
    const state = { ...node.state, log: { ...node.state.log, complete: false } }
    const found = broken(node.state, quiet, { state, send: [{ kind: 'claim', request, claim }] })
    expect(found).toContain(
      'RG6: a claim has the evidence `lost` exactly if its node lacks the log entries of the sync set',
    )
  })
})
