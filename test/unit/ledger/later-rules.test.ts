import type { Hash, Height, NetworkId } from '@baton/shared/base/ids'
import { misfitIn } from '@baton/shared/core/chain/blocks/fits-chain'
import { OWNED_ACTIONS } from '@baton/shared/core/chain/transactions/actions'
import { expect, onTestFinished, test } from 'vitest'

const NETWORK = { network: 'trade' as NetworkId, genesis: 'ab'.repeat(32) as Hash }

function whyRefused(rules: number, action: object): string | undefined {
  const votes = { minters: new Map(), named: new Map(), from: new Map([[rules, 1 as Height]]) }
  const transaction = { ...NETWORK, sender: 'alice', nonce: '', until: 1, actions: [action] }
  return misfitIn({ ...NETWORK, votes }, 1 as Height, { transaction } as never)?.why
}

test('[LE21] an action or a field waits for the version of the rules that its row names', () => {
  const note = { name: 'note', type: 'value', absent: 'left-out', since: 5 }
  Object.assign(OWNED_ACTIONS, { touch: { since: 4, fields: [note] } })
  onTestFinished(() => void Reflect.deleteProperty(OWNED_ACTIONS, 'touch'))
  const touch = { kind: 'touch' }

  const early = 'NOT_YET: the action touch needs version 4 of the ledger rules, and the network has version 3'
  expect(whyRefused(3, touch)).toBe(early)
  expect(whyRefused(3, { kind: 'propose', actions: [touch], until: 1 })).toBe(early)
  expect(whyRefused(4, touch)).toBeUndefined()
  expect(whyRefused(4, { ...touch, note: '' })).toContain('the field note of touch needs version 5')
  expect(whyRefused(5, { ...touch, note: '' })).toBeUndefined()
})
