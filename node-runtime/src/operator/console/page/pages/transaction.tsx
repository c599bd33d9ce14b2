/** Is this transaction in the chain, who signed it, and can that be proven? */
import { HASH_PATTERN, type Hash } from '@baton/shared/base/ids'
import { actionsOf, type BlockHeader } from '@baton/shared/core/chain/types'
import { useState } from 'preact/hooks'
import type { BlockSummary } from '../../../../api/node-service.ts'
import type { ProvenTransaction } from '../../../../client/proof.ts'
import { shownAccount, withAccounts } from '../../../../client/shown-action.ts'
import { Awaited, Card, Data, Facts, Refused, Verdict } from '../parts/elements.tsx'
import { type AmountOf, BlockLink, Result, Search, Votes, WithAmounts } from '../parts/ledger-parts.tsx'
import { type Checked, ProofCard } from '../parts/proof-card.tsx'
import { queryOf, useReading } from '../state/reading.ts'
import { href, route } from '../state/route.ts'
import { number, t, time } from '../text/language.ts'
import { transactionTexts } from '../text/transaction.ts'

type Proven = ProvenTransaction & { readonly effects: readonly object[] }
/** What a node says, without proof. */
type Told = Pick<Proven, 'height' | 'index' | 'transaction' | 'receipt'> & {
  readonly block: { readonly header: BlockHeader }
}

export function Page() {
  const texts = transactionTexts()
  const id = route.value.parameters.get('id') ?? ''
  return (
    <>
      <Search
        label={texts.id}
        value={id}
        search={(text) => location.assign(href('transaction', { id: text.trim().toLowerCase() }))}
      />
      {HASH_PATTERN.test(id) ? (
        <Lookup key={id} id={id as Hash} />
      ) : (
        id && <Refused refusal={{ error: 'BAD_REQUEST', message: texts.malformed }} />
      )}
    </>
  )
}

function Lookup({ id }: { id: Hash }) {
  const texts = transactionTexts()
  const { value, refusal } = useReading<Told>(`transactions/${id}`)
  if (value) return <Decided id={id} told={value} />
  if (refusal?.error !== 'NOT_FOUND') return <Awaited refusal={refusal} />
  if (refusal.details?.state === 'waiting') return <Verdict tone="plain" says={texts.waiting} />
  return <Unknown id={id} />
}

/** 64 hex digits can also be the key of a record. */
function Unknown({ id }: { id: Hash }) {
  const [texts, { ledger }] = [transactionTexts(), t()]
  const { value, refusal } = useReading<{ value: object | null }>(queryOf(`record/${id}`))
  if (value?.value) location.replace(href('ledger', { q: id }))
  if (value?.value || !(value ?? refusal)) return <Awaited />
  return (
    <Verdict tone="warn" says={texts.unknown}>
      {texts.again}{' '}
      <small>
        <a href={href('ledger', { q: id })}>{ledger.touching}</a>
      </small>
    </Verdict>
  )
}

function Decided({ id, told }: { id: Hash; told: Told }) {
  const [texts, { ledger, words }] = [transactionTexts(), t()]
  const [checked, setChecked] = useState<Checked | null>(null)
  const summary = useReading<{ blocks: readonly BlockSummary[] }>(`blocks/summaries?to=${told.height}&limit=1`)
  // The readable fields of an answer are not covered by its proof. So after a check, only what was decoded from proven bytes is shown.
  const proven = checked?.proven?.shows as Proven | undefined
  const shown = proven ?? { ...told, time: told.block.header.time }
  const { height, index, transaction, receipt } = shown
  const votes = proven?.votes ?? summary.value?.blocks[0]?.votes
  const isRefused = receipt?.ok === false
  return (
    <>
      {checked?.proven !== null && (
        <Verdict tone={isRefused ? 'warn' : 'good'} says={texts[isRefused ? 'refused' : 'in'](number(height))} />
      )}
      <ProofCard
        subject={{ transaction: id }}
        checked={checked}
        setChecked={setChecked}
        says={proven && texts.proven(proven.votes.filter(({ signed }) => signed).length, proven.votes.length)}
      />
      <Card title={texts.details}>
        <Facts
          of={[
            [texts.id, <code key="id">{id}</code>],
            [words.block, <BlockLink key="block" height={height} />],
            [texts.position, index],
            [words.time, time(shown.time)],
            [words.result, receipt ? <Result receipt={receipt} /> : words.unknown],
            [
              texts.sender,
              transaction ? (
                <a href={href('ledger', { q: transaction.sender })}>
                  <code>{shownAccount(transaction.sender)}</code>
                </a>
              ) : (
                words.unknown
              ),
            ],
            [ledger.signers, votes ? <Votes votes={votes} /> : <Awaited refusal={summary.refusal} />],
          ]}
        />
      </Card>
      {transaction && <Actions title={ledger.actions} list={actionsOf(transaction)} />}
      {proven && proven.effects.length > 0 && <Actions title={texts.effects} list={proven.effects} />}
    </>
  )
}

function Actions({ title, list }: { title: string; list: readonly object[] }) {
  const lines = (amountOf: AmountOf) =>
    list.map((action, position) => (
      <li key={position}>
        <Data of={withAmounts(withAccounts(action), amountOf)} />
      </li>
    ))
  return (
    <Card title={title}>
      <ol class="lines">
        <WithAmounts of={list.flatMap((action) => [action, ...proposedIn(action)])} show={lines} />
      </ol>
    </Card>
  )
}

/** The decimals are a node's word, so the number that was signed stays beside the amount. */
function withAmounts(action: object, amountOf: AmountOf): object {
  const fields: Record<string, unknown> = { ...action }
  for (const name of ['amount', 'limit'].filter((one) => one in fields)) {
    const shown = amountOf(action, name)
    fields[name] = shown.startsWith(`${fields[name]} `) ? shown : `${shown} (${fields[name]})`
  }
  if ('actions' in action) fields.actions = proposedIn(action).map((one) => withAmounts(one, amountOf))
  return fields
}

function proposedIn(action: object): readonly object[] {
  return 'actions' in action && Array.isArray(action.actions) ? action.actions.map(Object) : []
}
