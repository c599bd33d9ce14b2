/** Actions for people: accounts in their written form, and amounts with their decimals. The fields may be what a node says, of any type. */
import { formatAccount, parseAccount } from '@baton/shared/base/codec/account'
import { LIMITS } from '@baton/shared/base/limits'
import { inDecimals } from '../platform/text/in-decimals.ts'

/** The actions whose `key` is an account, and not that of a record. */
const ABOUT_KEYS: readonly unknown[] = ['admit', 'expel', 'freeze', 'unfreeze', 'entrust']

/** Any other text, such as `member:c1`, stays as it is. */
export function shownAccount<Given>(given: Given): Given | string {
  const key = typeof given === 'string' ? parseAccount(given) : null
  return key?.ok ? formatAccount(key.value) : given
}

/** Also in the actions of a proposal. */
export function withAccounts(action: object): Readonly<Record<string, unknown>> {
  const fields = { ...action } as Record<string, unknown>
  for (const name of ['from', 'to', 'successor', ...(ABOUT_KEYS.includes(fields.kind) ? ['key'] : [])]) {
    if (name in fields) fields[name] = shownAccount(fields[name])
  }
  for (const name of ['writers', 'recovery']) {
    const { parties } = Object(fields[name])
    if (Array.isArray(parties)) fields[name] = { ...Object(fields[name]), parties: parties.map(shownAccount) }
  }
  if (Array.isArray(fields.actions)) fields.actions = fields.actions.map(withAccounts)
  return fields
}

/** `12.50 c1/eur`. @param decimals anything else than a count: the asset declares none, or they are unknown */
export function shownAmount(amount: unknown, asset: unknown, decimals: unknown): string {
  if (asset === undefined || asset === null) return `${amount} units`
  const isKnown = isCount(decimals) && decimals <= LIMITS.assetDecimals && isCount(amount)
  return isKnown ? `${inDecimals(amount, decimals)} ${asset}` : `${amount} minor units of ${asset}`
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}
