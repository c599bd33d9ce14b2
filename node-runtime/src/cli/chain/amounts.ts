/** Amounts and accounts for people. Programs read the JSON on standard output, which has minor units and public keys. */

import { BatonError } from '@baton/shared/base/errors'
import type { BatonClient } from '../../client/baton-client.ts'
import { shownAccount, shownAmount } from '../../client/shown-action.ts'
import { printAside } from '../../platform/program/command-io.ts'
import { asSaid } from './as-said.ts'
import { type ReadOptions, withProvingClient } from './proving.ts'

const TOLD_MAX = 20

/** Of any kind; only those with an amount are payments. */
export interface Payment {
  readonly kind?: unknown
  readonly amount?: unknown
  readonly asset?: unknown
  readonly from?: unknown
  readonly to?: unknown
}

export type Decimals = ReadonlyMap<unknown, unknown>

/** With `--genesis` they are proven, because they change what a proven amount seems to be. Without an answer, the map lacks the asset. */
export async function decimalsIn(
  client: () => BatonClient,
  payments: readonly Payment[],
  options: ReadOptions,
): Promise<Decimals> {
  const assets = [...new Set(payments.flatMap(({ asset }) => (typeof asset === 'string' ? [asset] : [])))]
  const decimals = new Map<unknown, unknown>()
  const askWith = async (ask: (path: string) => Promise<{ readonly value: unknown }>) => {
    for (const asset of assets) decimals.set(asset, Object((await ask(`asset/${asset}`)).value).decimals)
  }
  const { genesis, archive, url } = options
  // An archive has no state, and is read where no node may be in reach.
  if ((archive !== undefined && url === undefined) || assets.length === 0) return decimals
  try {
    if (genesis === undefined) await askWith((path) => client().query(path, { retryForMs: 0 }))
    else await withProvingClient({ ...options, genesis }, (proving) => askWith((path) => proving.provenQuery(path)))
  } catch (error) {
    if (!(error instanceof BatonError)) throw error
  }
  return decimals
}

/** `12.50 c1/eur from baton1… to baton1…` */
export function describePayment({ amount, asset, from, to }: Payment, decimals: Decimals): string {
  const ends = Object.entries({ from, to }).map(([end, key]) =>
    key === undefined ? '' : ` ${end} ${shownAccount(key)}`,
  )
  return `${shownAmount(amount, asset, decimals.get(asset))}${ends.join('')}`
}

/** On standard error, a line for each payment in an answer, and for each other amount that has decimals. */
export async function tellAmounts(
  client: () => BatonClient,
  all: readonly Payment[],
  options: ReadOptions,
): Promise<void> {
  if (options.json) return
  const payments = all.filter(({ amount }) => typeof amount === 'number')
  const told = payments.slice(0, TOLD_MAX)
  const decimals = await decimalsIn(client, told, options)
  for (const one of told) {
    if (one.to !== undefined || decimals.get(one.asset))
      printAside(asSaid(() => `${one.kind} ${describePayment(one, decimals)}`))
  }
  if (payments.length > TOLD_MAX) printAside(`and ${payments.length - TOLD_MAX} more amounts`)
}

/** The amounts in the answer to a query, or in a transaction with its `effects`. */
export function amountsIn(kind: string, key: string, value: unknown): readonly Payment[] {
  if (kind === 'balance') return [{ kind, amount: value, asset: key.slice(key.indexOf('/') + 1) }]
  const { limit, issued, action, actions, effects, transaction, holdings } = Object(value)
  if (kind === 'holdings')
    return [holdings].flat().map((one) => ({ kind: 'balance', amount: one?.balance, asset: one?.asset }))
  if (kind === 'asset')
    return Object.entries({ limit, issued }).map(([name, amount]) => ({ kind: name, amount, asset: key }))
  if (kind === 'transaction') return effects?.length > 0 ? [effects].flat() : amountsIn('reference', key, transaction)
  if (kind !== 'proposal' && kind !== 'reference') return []
  const proposed = (one: Payment | null) => ({ ...one, kind: `proposed: ${one?.kind}` })
  const given = [actions ?? action].flat()
  if (kind === 'proposal') return given.map(proposed)
  return given.flatMap((one) => (Array.isArray(one?.actions) ? one.actions.map(proposed) : [Object(one)]))
}
