/** What the pages of the ledger and of a transaction both show. */
import type { Receipt } from '@baton/shared/core/chain/types'
import type { ComponentChildren } from 'preact'
import type { SeenVote } from '../../../../api/availability.ts'
import { shownAmount } from '../../../../client/shown-action.ts'
import { useReading } from '../state/reading.ts'
import { href } from '../state/route.ts'
import { number, t } from '../text/language.ts'
import { Form, Mark, Said } from './elements.tsx'

export function Search({ label, value, search }: { label: string; value: string; search: (text: string) => void }) {
  return (
    <search>
      <Form submit={({ text = '' }) => search(text)}>
        <label class="grow">
          {label}
          <input key={value} name="text" type="search" defaultValue={value} spellcheck={false} />
        </label>
        <button type="submit" class="primary">
          {t().ledger.search}
        </button>
      </Form>
    </search>
  )
}

export function BlockLink({ height }: { height: number }) {
  return <a href={href('ledger', { q: String(height) })}>{number(height)}</a>
}

export function TransactionLink({ id }: { id: string }) {
  return (
    <a class="name" href={href('transaction', { id })}>
      <code class="short">{id}</code>
    </a>
  )
}

/** Of further assets in one list, amounts are shown in minor units. */
const ASSETS_MAX = 20

/** Writes the amount of an action, or its limit. */
export type AmountOf = (action: object, field?: string) => string

/** Asks once for the decimals of each asset of the actions. */
export function WithAmounts({ of, show }: { of: readonly object[]; show: (amountOf: AmountOf) => ComponentChildren }) {
  const assets = new Set(of.flatMap((one) => ('asset' in one && typeof one.asset === 'string' ? [one.asset] : [])))
  return <WithDecimals assets={[...assets].slice(0, ASSETS_MAX)} known={new Map()} show={show} />
}

interface Asking {
  assets: readonly string[]
  known: ReadonlyMap<unknown, unknown>
  show: (amountOf: AmountOf) => ComponentChildren
}

function WithDecimals({ assets, known, show }: Asking) {
  if (assets.length > 0) return <WithNext assets={assets} known={known} show={show} />
  return (
    <>
      {show((action, field = 'amount') => {
        const { asset, [field]: amount } = action as Readonly<Record<string, unknown>>
        return shownAmount(amount, asset, known.get(asset))
      })}
    </>
  )
}

function WithNext({ assets: [asset, ...others], known, show }: Asking) {
  const path = `query?${new URLSearchParams({ path: `asset/${asset}` })}`
  const decimals = useReading<{ value: { decimals?: number } | null }>(path).value?.value?.decimals
  return <WithDecimals assets={others} known={new Map([...known, [asset, decimals]])} show={show} />
}

export function Result({ receipt }: { receipt: Receipt }) {
  const { accepted, refused } = t().ledger
  return receipt.ok ? (
    <Mark tone="good">{accepted}</Mark>
  ) : (
    <Mark tone="warn">
      {refused}{' '}
      <small>
        <Said text={`${receipt.code}: ${receipt.why}`} />
      </small>
    </Mark>
  )
}

export function Votes({ votes, short = false }: { votes: readonly SeenVote[]; short?: boolean }) {
  const { ledger, words } = t()
  return (
    <ul class="votes">
      {votes.map(({ cluster, signed, late, node, epoch }) => (
        <li key={cluster}>
          <Mark tone={signed || late ? 'good' : late === false ? 'warn' : 'plain'}>
            {node ?? cluster}{' '}
            <span class={short && (signed || late) ? 'unseen' : ''}>
              {signed ? ledger.signed : late ? ledger.late : late === false ? ledger.missing : words.unknown}
            </span>
            {!short && (
              <span class="soft">
                {' '}
                · {cluster} · {words.epoch} {epoch}
              </span>
            )}
          </Mark>
        </li>
      ))}
    </ul>
  )
}
