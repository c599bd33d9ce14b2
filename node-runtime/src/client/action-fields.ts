/** The fields of each action, in a JSON line and in a call of the library. Names and meanings are those of `Action` and `OwnedAction`. */

import { formatAccount, parseAccount } from '@baton/shared/base/codec/account'
import { utf8Length } from '@baton/shared/base/crypto/bytes'
import { HASH_PATTERN, NAME_PATTERN } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import {
  type ActionRow,
  CALL_ACTIONS,
  CALL_NAME,
  type FieldType,
  type OwnedAction,
  PLAIN_ACTIONS,
  PROPOSAL_ACTIONS,
} from '@baton/shared/core/chain/transactions/actions'
import type { Action } from '@baton/shared/core/chain/types'
import { SETTINGS } from '@baton/shared/formats/genesis/setting-names'
import * as z from 'zod'
import { HALF_CHARACTER } from '../platform/text/json-field.ts'

const TOO_LARGE = `must have at most ${LIMITS.recordValueBytes / 1024} KiB`

/** An account in either form, which becomes its public key. Texts that `isOther` accepts stay as they are. */
function accountOr(isOther: (name: string) => boolean) {
  return z.string().check((field) => {
    if (isOther(field.value)) return
    const key = parseAccount(field.value)
    if (key.ok) field.value = key.value
    else field.issues.push({ code: 'custom', input: field.value, message: key.why })
  })
}

export const text = z.string().refine((given) => given.isWellFormed(), HALF_CHARACTER)
export const publicKey = accountOr(() => false)
const member = z.string().regex(NAME_PATTERN, 'must be the name of a member, such as c1')
export const count = z.int().min(0)
export const positive = z.int().min(1)
export const transactionId = z.string().regex(HASH_PATTERN, 'must be the id of a transaction: 64 lower-case hex digits')

export const recordKey = text.min(1).max(LIMITS.recordKeyCharacters)
const recordValue = text.refine((value) => utf8Length(value) <= LIMITS.recordValueBytes, TOO_LARGE)
export const assetName = z
  .string()
  .max(LIMITS.assetCharacters)
  .regex(/^[a-z0-9-]+\/[\w.-]+$/, 'must be MEMBER/NAME, such as c1/eur')
const namespace = recordKey.refine(
  (name) => !name.includes('/'),
  'must have no /: it is what comes before the first one in a key',
)

/** Two references that look the same must be the same, or a payment would run twice. */
export const reference = text
  .min(1, 'must not be empty')
  .max(LIMITS.referenceCharacters)
  .refine((given) => given === given.trim(), 'must have no space at its beginning or end')
  .refine(
    (given) => !/[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]|[^\S ]/u.test(given),
    'must have no invisible character but the plain space',
  )
  .refine((given) => given === given.normalize(), 'must have its accents composed (Unicode NFC)')

const isMember = (name: string) => name.startsWith('member:')
export const party = accountOr(isMember).refine(
  (name) => !isMember(name) || NAME_PATTERN.test(name.slice(7)),
  'must be an account, or a member such as member:c1',
)
const writers = z
  .strictObject({
    parties: z
      .array(party)
      .min(1, 'must not be empty')
      .max(LIMITS.writers)
      .refine((parties) => new Set(parties).size === parties.length, 'must not name a party twice'),
    threshold: positive,
  })
  .refine(({ parties, threshold }) => threshold <= parties.length, {
    path: ['threshold'],
    message: 'must not be more than there are parties',
  })

export const readerLabel = z.string().regex(/^[a-z0-9-]{1,32}$/, 'must have 1 to 32 of a-z, 0-9 and -')
/** `ACCOUNT` or `ACCOUNT/LABEL`. The account gets its written form. */
export const readerName = z.string().check((field) => {
  const [account = '', ...labels] = field.value.split('/')
  const key = parseAccount(account)
  const hasLabel = labels.length === 0 || readerLabel.safeParse(labels.join('/')).success
  const message = key.ok ? 'its label must have 1 to 32 of a-z, 0-9 and -' : key.why
  if (key.ok && hasLabel) field.value = [formatAccount(key.value), ...labels].join('/')
  else field.issues.push({ code: 'custom', input: field.value, message })
})
export const readerNames = z
  .array(readerName, 'must be a list of accounts')
  .min(1, 'must not be empty')
  .max(LIMITS.sealedReaders)
  .transform((names) => [...new Set(names)])

type Fields<Kind extends string> = Readonly<Record<Kind, z.ZodType>>

/** Actions that only transactions of format 1 can have. */
export const FORMAT_1_FIELDS = {
  transfer: z.strictObject({ to: publicKey, amount: positive, sequence: count }),
  mint: z.strictObject({ to: publicKey, amount: positive }),
} as const satisfies Fields<Exclude<Action['kind'], OwnedAction['kind']>>

const callName = z.string().regex(CALL_NAME, 'must have a-z first, then up to 63 letters, digits or -')
const scalar = z.union([text, z.int(), z.boolean()], 'must be text, a whole number, true or false')
const callArguments = z
  .record(
    callName,
    z
      .union(
        [scalar, z.array(scalar).max(LIMITS.transactionActions)],
        'must be text, a whole number, true or false, or a list of these',
      )
      .optional(),
  )
  .refine((given) => Object.keys(given).length <= LIMITS.callArguments, `must be at most ${LIMITS.callArguments}`)
  .transform((given) => Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)))

const SCHEMAS: Readonly<Record<FieldType, z.ZodType>> = {
  account: publicKey,
  payer: publicKey,
  record: recordKey,
  'read-record': recordKey,
  value: recordValue,
  writers,
  recovery: writers,
  count,
  positive,
  decimals: count.max(LIMITS.assetDecimals),
  height: positive,
  flag: z.boolean('must be true or false'),
  asset: assetName,
  member,
  namespace,
  setting: z.enum(SETTINGS, `must be one of ${SETTINGS.join(', ')}`),
  reference,
  hash: z.string().regex(HASH_PATTERN, 'must be 64 lower-case hex digits'),
  proposal: transactionId,
  // They are read one by one.
  actions: z.array(z.unknown(), 'must be a list of actions'),
  'call-name': callName,
  arguments: callArguments,
}

/** Actions that can be in a proposal. */
export const PLAIN_FIELDS = toSchemas(PLAIN_ACTIONS)
export const PROPOSAL_FIELDS = toSchemas(PROPOSAL_ACTIONS)
export const CALL_FIELDS = toSchemas(CALL_ACTIONS)

function toSchemas<Kind extends string>(rows: Readonly<Record<Kind, ActionRow>>): Readonly<Record<Kind, z.ZodObject>> {
  const entries = Object.entries<ActionRow>(rows).map(([kind, { fields }]) => {
    const shape = fields.map(({ name, type, absent }) => [name, absent ? SCHEMAS[type].optional() : SCHEMAS[type]])
    return [kind, z.strictObject(Object.fromEntries(shape))]
  })
  return Object.fromEntries(entries)
}
