/** Finds a transaction, block, record or account, and shows who signed the last blocks. */

import { formatAccount, isMeantAsAccount, parseAccount } from '@baton/shared/base/codec/account'
import { HASH_PATTERN, type PublicKey } from '@baton/shared/base/ids'
import { actionsOf, type BlockHeader } from '@baton/shared/core/chain/types'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import type { Overview } from '@baton/shared/insight/overview'
import { useState } from 'preact/hooks'
import type { BlockSummary, ExecutedTransaction } from '../../../../api/node-service.ts'
import { withAccounts } from '../../../../client/shown-action.ts'
import { Awaited, Card, Data, Facts, Mark, Pager, Said, Table } from '../parts/elements.tsx'
import {
  type AmountOf,
  BlockLink,
  Result,
  Search,
  TransactionLink,
  Votes,
  WithAmounts,
} from '../parts/ledger-parts.tsx'
import { Holdings, Records } from '../parts/lists.tsx'
import { type Checked, ProofCard } from '../parts/proof-card.tsx'
import { overview } from '../state/live.ts'
import { queryOf, useReading } from '../state/reading.ts'
import { href, route } from '../state/route.ts'
import { number, t, time } from '../text/language.ts'

const STRIP_BLOCKS = 12
const PAGE_TRANSACTIONS = 20

type Listed = Omit<ExecutedTransaction, 'receiptBytes'>

export function Page({ seen }: { seen: Overview }) {
  const text = route.value.parameters.get('q') ?? ''
  const [repeats, setRepeats] = useState(0)
  const search = (asked: string) => (asked === text ? setRepeats(repeats + 1) : location.assign(pageFor(asked)))
  return (
    <>
      <Search label={t().ledger.what} value={text} search={search} />
      {text !== '' && <Findings key={`${repeats} ${text}`} text={text} />}
      <Strip at={seen.at} />
    </>
  )
}

function pageFor(text: string): string {
  const id = text.trim().toLowerCase()
  return HASH_PATTERN.test(id) ? href('transaction', { id }) : href('ledger', { q: text })
}

/** Any text can be the key of a record, also one that looks like a height or a public key. */
function Findings({ text }: { text: string }) {
  const { ledger } = t()
  const word = text.trim()
  const isHeight = /^[1-9][\d,]{0,14}$/.test(word)
  const account = parseAccount(word)
  return (
    <>
      {isHeight && <Block height={Number(word.replaceAll(',', ''))} />}
      {!account.ok && isMeantAsAccount(word) && (
        <Card title={ledger.account}>
          <Mark tone="warn">{ledger.mistyped}</Mark> <Said text={account.why} />
        </Card>
      )}
      {account.ok && (
        <>
          <Account publicKey={account.value} />
          <Holdings account={account.value} />
          <Found title={ledger.sent} by={{ sender: account.value }} />
          <Found title={ledger.moved} by={{ account: account.value }} />
        </>
      )}
      <StoredRecord name={text} />
      <Records prefix={text} />
      <Found title={ledger.touching} by={{ key: text }} onlyIfAny={isHeight || account.ok} />
    </>
  )
}

/** @param at of the overview: late votes change the strip without a new block */
function Strip({ at }: { at: number }) {
  const { ledger } = t()
  // The strip does not move while a link in it has the focus, which would be lost with its block.
  const [held, setHeld] = useState<number | undefined>()
  const { value, refusal } = useReading<{ blocks: readonly BlockSummary[] }>(
    `blocks/summaries?limit=${STRIP_BLOCKS}`,
    held ?? at,
  )
  const counted = value?.blocks.find(({ votes }) => votes.every(({ signed, late }) => signed || late !== undefined))
  const absent = counted?.votes.filter(({ late }) => late === false).map(({ cluster }) => cluster) ?? []
  return (
    <Card title={ledger.last}>
      {absent.length > 0 && <Mark tone="warn">{ledger.absent(absent.join(', '))}</Mark>}
      {value ? (
        <ol
          class="strip"
          onFocusIn={() => setHeld(held ?? at)}
          onFocusOut={({ currentTarget, relatedTarget }) =>
            currentTarget.contains(relatedTarget as Node | null) || setHeld(undefined)
          }
        >
          {value.blocks.map((block) => (
            <li key={block.height}>
              <div>
                <b>
                  <BlockLink height={block.height} />
                </b>{' '}
                <small>{time(block.time).slice(-8)}</small>
              </div>
              <small>
                {ledger.transactions}: {number(block.transactions)}
              </small>
              <Votes votes={block.votes} short />
            </li>
          ))}
        </ol>
      ) : (
        <Awaited refusal={refusal} />
      )}
      <small>{ledger.note}</small>
    </Card>
  )
}

function Block({ height }: { height: number }) {
  const { ledger, words } = t()
  const { value, refusal } = useReading<
    Pick<BlockSummary, 'hash' | 'votes'> & { header: BlockHeader; executed: readonly Listed[] }
  >(`blocks/${height}`)
  return (
    <Card title={`${words.block} ${number(height)}`}>
      {value ? (
        <>
          <Facts
            of={[
              [words.hash, <code key="hash">{value.hash}</code>],
              [words.time, time(value.header.time)],
              [ledger.proposer, value.header.proposer],
              [ledger.signers, <Votes key="votes" votes={value.votes} />],
              [ledger.transactions, number(value.executed.length)],
            ]}
          />
          {value.executed.length > 0 && <Transactions list={value.executed} />}
        </>
      ) : (
        <Awaited refusal={refusal} />
      )}
    </Card>
  )
}

function Account({ publicKey }: { publicKey: PublicKey }) {
  const { value, refusal } = useReading<{ value: object | null }>(queryOf(`account/${publicKey}`), overview.value?.at)
  return (
    <Card title={t().ledger.account}>
      {value ? (
        <Data of={{ account: formatAccount(publicKey), publicKey, ...value.value }} />
      ) : (
        <Awaited refusal={refusal} />
      )}
    </Card>
  )
}

function StoredRecord({ name }: { name: string }) {
  const { ledger, words, pages } = t()
  const path = `record/${name}`
  const [checked, setChecked] = useState<Checked | null>(null)
  const told = useReading<{ value: RecordEntry | null }>(queryOf(path), overview.value?.at).value?.value
  if (!told) return null
  const record = checked?.proven ? (checked.proven.shows.value as RecordEntry | null) : told
  return (
    <>
      <Card title={ledger.record}>
        {record ? (
          <Facts
            of={[
              [words.value, <Said key="value" text={record.value} />],
              [words.version, record.version],
              [words.block, <BlockLink key="block" height={record.height} />],
              [pages.transaction, <TransactionLink key="id" id={record.transaction} />],
            ]}
          />
        ) : (
          <p class="soft">{ledger.none}</p>
        )}
      </Card>
      <ProofCard subject={{ query: path }} checked={checked} setChecked={setChecked} />
    </>
  )
}

function Found({ title, by, onlyIfAny = false }: { title: string; by: Record<string, string>; onlyIfAny?: boolean }) {
  const [before, setBefore] = useState<string | null>(null)
  const query = new URLSearchParams({ ...by, limit: String(PAGE_TRANSACTIONS), ...(before && { before }) })
  const { value, refusal } = useReading<{ transactions: readonly Listed[]; next: string | null }>(
    `transactions?${query}&effects=true`,
    before === null && overview.value?.chain?.height,
  )
  if (onlyIfAny && before === null && !value?.transactions.length) return null
  return (
    <Card title={title}>
      {!value ? (
        <Awaited refusal={refusal} />
      ) : value.transactions.length > 0 ? (
        <Transactions list={value.transactions} />
      ) : (
        <p class="soft">{t().ledger.none}</p>
      )}
      <Pager at={before} next={value?.next ?? null} go={setBefore} />
    </Card>
  )
}

function Transactions({ list }: { list: readonly Listed[] }) {
  const actions = list.flatMap(({ transaction }): readonly object[] => actionsOf(transaction))
  return <WithAmounts of={actions} show={(amountOf) => <Listing list={list} amountOf={amountOf} />} />
}

function Listing({ list, amountOf }: { list: readonly Listed[]; amountOf: AmountOf }) {
  const { ledger, words, pages } = t()
  return (
    <Table
      heads={[pages.transaction, words.block, ledger.actions, words.result]}
      rows={list.map(({ id, transaction, receipt }) => [
        id,
        <TransactionLink key="id" id={id} />,
        <BlockLink key="block" height={receipt.height} />,
        <Said
          key="actions"
          text={actionsOf(transaction)
            .map((one) => `${one.kind} ${'key' in one ? withAccounts(one).key : 'amount' in one ? amountOf(one) : ''}`)
            .join('\n')}
        />,
        <Result key="result" receipt={receipt} />,
      ])}
    />
  )
}
