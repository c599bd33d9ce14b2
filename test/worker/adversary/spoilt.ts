/** Ways to corrupt a frame that contains a statement, for handlers that only certain senders reach. */
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { isErrorCode } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import type { StatementKind } from '@baton/shared/formats/statements/types'
import type { Arbitrary } from 'fast-check'
import * as fc from 'fast-check'
import { afterEach, expect, vi } from 'vitest'
import { forge, payloadIn } from '../../support/spoiling/forge.ts'
import { exchangeLeaves, type Mutation, mutateText, mutateTree } from '../../support/spoiling/mutations.ts'
import { keyOf } from '../network.ts'
import type { TestNode } from '../test-node.ts'

/**
 * `insider`: the owner of the key signs corrupted content. `liar`: it signs readable but wrong content under its own
 * name. `impostor`: the same under other names. `stranger`: another key signs valid content.
 */
type Way = 'tree' | 'text' | 'statement' | 'insider' | 'liar' | 'impostor' | 'stranger'

/** Most random corruption cannot be parsed. A `liar` gets further. */
export const way: Arbitrary<Way> = fc.oneof(
  fc.constant('liar' as const),
  fc.constantFrom('tree', 'text', 'statement', 'insider', 'impostor', 'stranger'),
)

export interface Signed {
  readonly kind: StatementKind
  readonly statement: Jws
  readonly by: KeyPair
}

/** Fields that name the sender. If they are wrong, nothing else is checked. */
const NAMES = ['network', 'cluster', 'node', 'generation', 'epoch']

async function spoiltStatement(
  { kind, statement, by }: Signed,
  way: Exclude<Way, 'tree' | 'text'>,
  changes: readonly Mutation[],
): Promise<Jws> {
  if (way === 'statement') return mutateText(statement, changes) as Jws
  if (way === 'insider') return forge(kind, mutateTree(payloadIn(statement), changes), by)
  if (way === 'stranger') return forge(kind, payloadIn(statement), await keyOf('anybody'))
  const payload = payloadIn(statement) as object
  const fields = Object.entries(payload).filter(([name]) => NAMES.includes(name) === (way === 'impostor'))
  return forge(kind, { ...payload, ...Object(exchangeLeaves(Object.fromEntries(fields), changes)) }, by)
}

/** Returns the frame with its corrupted statement, or with corrupted text, as text. */
export async function spoiltFrame(
  frame: (statement: Jws) => object,
  signed: Signed,
  way: Way,
  changes: readonly Mutation[],
): Promise<string> {
  if (way === 'tree') return JSON.stringify(mutateTree(frame(signed.statement), changes)) ?? ''
  if (way === 'text') return mutateText(JSON.stringify(frame(signed.statement)), changes)
  return JSON.stringify(frame(await spoiltStatement(signed, way, changes)))
}

/** Expects an error code other than INTERNAL. */
export function expectCode(code: unknown, said = ''): void {
  expect([isErrorCode(code), code], said).toEqual([true, expect.not.stringMatching(/^INTERNAL$/)])
}

/** The codes with which this session's frames were refused. */
export function refusalsOf(node: TestNode): readonly string[] {
  return node.inbox.flatMap((answer) => (answer.t === 'refused' ? [answer.code] : []))
}

/** The product logs an error only when it is unexpected. */
export function expectNoErrors(): void {
  const logged = vi.spyOn(console, 'error')
  afterEach(() => {
    const errors = [...logged.mock.calls]
    logged.mockClear()
    expect(errors).toEqual([])
  })
}
