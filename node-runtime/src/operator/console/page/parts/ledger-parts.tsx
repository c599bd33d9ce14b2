/** What the pages of the ledger and of a transaction both show. */
import type { Receipt } from '@baton/shared/core/chain/types'
import type { SeenVote } from '../../../../api/availability.ts'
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
      <code>{id.slice(0, 12)}…</code>
    </a>
  )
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
