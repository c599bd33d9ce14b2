/** Is this transaction in the chain, who signed it, and can that be proven? */
import { formatAccount, parseAccount } from '@baton/shared/base/codec/account'
import { HASH_PATTERN, type Hash } from '@baton/shared/base/ids'
import { actionsOf, type BlockHeader } from '@baton/shared/core/chain/types'
import { useState } from 'preact/hooks'
import type { BlockSummary } from '../../../../api/node-service.ts'
import type { ProvenTransaction } from '../../../../client/proof.ts'
import { Awaited, Card, Data, Facts, Refused, Verdict } from '../parts/elements.tsx'
import { BlockLink, Result, Search, Votes } from '../parts/ledger-parts.tsx'
import { type Checked, ProofCard } from '../parts/proof-card.tsx'
import { useReading } from '../state/reading.ts'
import { href, route } from '../state/route.ts'
import { number, t, time } from '../text/language.ts'

type Proven = ProvenTransaction & { readonly effects: readonly object[] }
/** What a node says, without proof. */
type Told = Pick<Proven, 'height' | 'index' | 'transaction' | 'receipt'> & {
  readonly block: { readonly header: BlockHeader }
}

export function Page() {
  const { transaction: texts } = t()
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

/** Before the check of the proof, a node can name any text as the sender. */
function accountOf(sender: string): string {
  const key = parseAccount(sender)
  return key.ok ? formatAccount(key.value) : sender
}

function Lookup({ id }: { id: Hash }) {
  const { transaction: texts, ledger } = t()
  const { value, refusal } = useReading<Told>(`transactions/${id}`)
  if (value) return <Decided id={id} told={value} />
  if (refusal?.error !== 'NOT_FOUND') return <Awaited refusal={refusal} />
  if (refusal.details?.state === 'waiting') return <Verdict tone="plain" says={texts.waiting} />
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
  const { transaction: texts, ledger, words } = t()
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
                  <code>{accountOf(transaction.sender)}</code>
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
  return (
    <Card title={title}>
      <ol class="lines">
        {list.map((action, position) => (
          <li key={position}>
            <Data of={action} />
          </li>
        ))}
      </ol>
    </Card>
  )
}
