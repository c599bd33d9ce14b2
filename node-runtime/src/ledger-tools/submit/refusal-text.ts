/** A refusal for people. Its own text is part of the chain, and has public keys and minor units for ever. */
import { amountsIn, readRefusal } from '@baton/shared/formats/messages'
import type { AnyAction } from '../../client/action.ts'
import { shownAccount, shownAmount } from '../../client/shown-action.ts'

const KEY =
  /(?<=holder of account |has admitted )[\w-]{43}(?![\w-])|(?<![\w-])[\w-]{43}(?= is an agent of | mints already)/g

export async function refusalText(
  why: string,
  actions: readonly AnyAction[],
  decimalsOf: (asset: string) => Promise<number | null>,
): Promise<string> {
  const text = why.replace(KEY, (key) => shownAccount(key))
  const amounts = amountsIn(why)
  const action = actions[(readRefusal(why).action ?? 1) - 1]
  const asset = action !== undefined && 'asset' in action ? action.asset : undefined
  const decimals = amounts.length === 0 || asset === undefined ? null : await decimalsOf(asset).catch(() => null)
  if (!decimals) return text
  return `${text} (${amounts.map((amount) => shownAmount(amount, asset, decimals)).join(' and ')})`
}
