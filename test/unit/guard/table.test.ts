import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, LogIndex, Ms } from '@baton/shared/base/ids'
import { guardStep, TRANSITIONS } from '@baton/shared/core/mastership/guard/machine'
import type { GuardInput } from '@baton/shared/core/mastership/guard/machine-types'
import { expect, test } from 'vitest'
import { A, B, C, GuardBench, led, required, token } from './bench.ts'

type Role = keyof typeof TRANSITIONS
type Name = GuardInput['kind']

/** One input of each kind, with a token that every role of the bench accepts. */
const INPUTS: { readonly [N in Name]: Extract<GuardInput, { readonly kind: N }> } = {
  lead: { kind: 'lead', required: required(2, 20, [A]), nonce: 'second' },
  return: { kind: 'return', required: required(1, 10, [A, C]) },
  excused: { kind: 'excused' },
  follow: { kind: 'follow', token: token(2), master: B, across: false },
  seal: { kind: 'seal' },
  append: { kind: 'append', entryKind: 'barrier', body: new Uint8Array() },
  linkUp: { kind: 'linkUp', peer: B },
  linkDown: { kind: 'linkDown', peer: B },
  sending: { kind: 'sending', peer: B, after: 0 as LogIndex },
  arriving: { kind: 'arriving', peer: B },
  dead: { kind: 'dead', peer: B },
  message: {
    kind: 'message',
    from: B,
    message: { t: 'appendAck', token: token(0), durable: { index: 0 as LogIndex, hash: '' as never } },
  },
  rebase: { kind: 'rebase', base: { index: 0 as LogIndex, hash: '0'.repeat(64) as never, token: token(0) } },
  registry: { kind: 'registry', token: token(1), version: 11 as never, syncSet: [A] },
  candidates: { kind: 'candidates', nodes: [B] },
  authorityUp: { kind: 'authorityUp' },
  policy: { kind: 'policy', policy: { self: A, durability: 'required', syncReplicas: 2, suspectAfter: 500 as Ms } },
  compact: { kind: 'compact', upTo: 0 as LogIndex },
  timer: { kind: 'timer' },
}

/** The new role, for inputs that change it. */
const LEADS_TO: { readonly [R in Role]: { readonly [N in Name]?: Role } } = {
  following: { lead: 'leading', return: 'returning', seal: 'sealed' },
  returning: { lead: 'leading', follow: 'following', seal: 'sealed' },
  leading: { follow: 'following', return: 'returning', seal: 'sealed' },
  sealed: { lead: 'leading', return: 'returning', follow: 'following' },
}

function inRole(role: Role): GuardBench {
  const bench = led(new GuardBench(), [A], [B])
  if (role !== 'leading') bench.step(A, { kind: 'seal' })
  if (role === 'returning') bench.step(A, { kind: 'return', required: required(1, 10, [A, B]) })
  if (role === 'following') {
    const { state } = bench.place(A)
    bench.place(A).state = { ...state, role: { kind: 'following', master: B, attached: true, across: false } }
  }
  return bench
}

const CELLS = (Object.keys(TRANSITIONS) as Role[]).flatMap((role) =>
  (Object.keys(INPUTS) as Name[]).map((name) => [role, name] as const),
)

test.each(CELLS)('[GU1 GU2 EL5] %s on %s leads only to the role in the table', (role, name) => {
  const bench = inRole(role)
  const before = bench.state(A)
  expect(before.role.kind).toBe(role)
  const context = { now: bench.now, hash: sha256, log: bench.place(A).store, tip: 0 as Height }
  const step = guardStep(before, INPUTS[name], context)
  expect(step.state.role.kind).toBe(LEADS_TO[role][name] ?? role)
  if (step.state.role.kind !== 'leading') expect(step.send.some(({ kind }) => kind === 'released')).toBe(false)
})
