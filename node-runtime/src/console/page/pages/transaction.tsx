/** Is this transaction in the chain, who signed it, and can that be proven? */
import { formatAccount, parseAccount } from '@baton/shared/codec/account'
import { actionsOf, type BlockHeader } from '@baton/shared/core/ledger/types'
import { HASH_PATTERN, type Hash } from '@baton/shared/ids'
import { useRef, useState } from 'preact/hooks'
import type { BlockSummary, MastersAnswer } from '../../../api/node-service.ts'
import { Awaited, Card, Data, Facts, Form, Refused, Said, Verdict } from '../parts/elements.tsx'
import { BlockLink, Result, Search, Votes } from '../parts/ledger-parts.tsx'
import { saveJson } from '../parts/save.ts'
import type { Proven } from '../proof/check.ts'
import { useReading } from '../state/reading.ts'
import { href, route } from '../state/route.ts'
import { ask } from '../state/session.ts'
import { number, t, time } from '../text/language.ts'

const GENESIS_BYTES_MAX = 1024 * 1024

/** What a node says, without proof. */
type Told = Pick<Proven, 'height' | 'index' | 'transaction' | 'receipt'> & {
  readonly block: { readonly header: BlockHeader }
}
type Checked =
  | { readonly proven: Proven; readonly isOwnGenesis: boolean; readonly evidence: object }
  | { readonly proven: null; readonly why: string }

export function Transaction() {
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
  const shown = checked?.proven ?? { ...told, time: told.block.header.time, votes: summary.value?.blocks[0]?.votes }
  const { height, index, transaction, receipt, votes } = shown
  const isRefused = receipt?.ok === false
  return (
    <>
      {checked?.proven !== null && (
        <Verdict tone={isRefused ? 'warn' : 'good'} says={texts[isRefused ? 'refused' : 'in'](number(height))} />
      )}
      <Proof id={id} checked={checked} setChecked={setChecked} />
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
      {transaction && (
        <Card title={ledger.actions}>
          <ol class="lines">
            {actionsOf(transaction).map((action, position) => (
              <li key={position}>
                <Data of={action} />
              </li>
            ))}
          </ol>
        </Card>
      )}
    </>
  )
}

function Proof({
  id,
  checked,
  setChecked,
}: {
  id: Hash
  checked: Checked | null
  setChecked: (checked: Checked | null) => void
}) {
  const { transaction: texts } = t()
  const file = useRef<HTMLInputElement>(null)
  const [busy, setBusy] = useState(false)
  async function submit() {
    if (busy) return
    setBusy(true)
    setChecked(null)
    setChecked(
      await check(id, file.current?.files?.[0]).catch((error: Error) => ({ proven: null, why: error.message })),
    )
    setBusy(false)
  }
  return (
    <Card title={texts.proof}>
      <p class="soft">{texts.how}</p>
      <Form submit={submit}>
        <label>
          {texts.ownGenesis}
          <input type="file" accept=".json" ref={file} onChange={() => setChecked(null)} />
        </label>
        <button type="submit" class="primary" aria-disabled={busy}>
          {texts.check}
        </button>
        {checked?.proven && (
          <button type="button" onClick={() => saveJson(`proof-${id}.json`, checked.evidence)}>
            {texts.save}
          </button>
        )}
      </Form>
      <div aria-live="polite">
        {checked?.proven === null && (
          <Verdict tone="bad" says={texts.notProven}>
            <Said text={checked.why} />
          </Verdict>
        )}
        {checked?.proven && (
          <Verdict
            tone="good"
            says={texts.proven(checked.proven.votes.filter(({ signed }) => signed).length, checked.proven.votes.length)}
          >
            {checked.proven.receipt ? texts.resultProven : texts.resultOpen}
            <small>
              {checked.isOwnGenesis ? texts.fromOwn : texts.fromServer} <code>{checked.proven.genesis}</code>
            </small>
          </Verdict>
        )}
      </div>
    </Card>
  )
}

/** Asks for the transaction again: the block that proves its result may be new. */
async function check(id: Hash, own: File | undefined): Promise<Checked> {
  if (own && own.size > GENESIS_BYTES_MAX) throw new Error(t().transaction.tooLarge)
  const [{ checkProof }, genesis, { notices = [] }, answer] = await Promise.all([
    import('../proof/check.ts'),
    own?.text() ?? needed('genesis').then((value) => JSON.stringify(value)),
    needed<MastersAnswer>('masters'),
    needed<object>(`transactions/${id}`),
  ])
  return {
    proven: await checkProof(genesis, notices, id, answer),
    isOwnGenesis: own !== undefined,
    evidence: { ...answer, notices },
  }
}

async function needed<Value>(path: string): Promise<Value> {
  const answer = await ask<Value>(path)
  if (answer.refusal) throw new Error(answer.refusal.message)
  return answer.value
}
