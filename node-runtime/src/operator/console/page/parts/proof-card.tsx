/** Proves a transaction or a record in this browser. Until then, the page shows what a node says. */
import { useRef, useState } from 'preact/hooks'
import type { MastersAnswer } from '../../../../api/node-service.ts'
import type { Subject } from '../../../../client/proof-file.ts'
import type { Proven } from '../proof/check.ts'
import { ask } from '../state/session.ts'
import { number, time } from '../text/language.ts'
import { transactionTexts } from '../text/transaction.ts'
import { Card, Form, Said, Verdict } from './elements.tsx'
import { saveText } from './save.ts'

const GENESIS_BYTES_MAX = 1024 * 1024

export type Checked =
  { readonly proven: Proven; readonly isOwnGenesis: boolean } | { readonly proven: null; readonly why: string }

interface ProofProps {
  readonly subject: Subject
  readonly checked: Checked | null
  readonly setChecked: (checked: Checked | null) => void
  /** Default: the height and the date at which it is proven. */
  readonly says?: string | undefined
}

export function ProofCard({ subject, checked, setChecked, says }: ProofProps) {
  const texts = transactionTexts()
  const file = useRef<HTMLInputElement>(null)
  const [busy, setBusy] = useState(false)
  async function submit() {
    if (busy) return
    setBusy(true)
    setChecked(null)
    setChecked(
      await check(subject, file.current?.files?.[0]).catch((error: Error) => ({ proven: null, why: error.message })),
    )
    setBusy(false)
  }
  const name = 'transaction' in subject ? subject.transaction : checked?.proven?.shows.height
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
          <button type="button" onClick={() => saveText(`proof-${name}.json`, checked.proven.text)}>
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
            says={says ?? texts.provenAt(number(checked.proven.shows.height), time(checked.proven.shows.time))}
          >
            {texts.resultProven}
            <small>
              {checked.isOwnGenesis ? texts.fromOwn : texts.fromServer} <code>{checked.proven.genesis}</code>
            </small>
          </Verdict>
        )}
      </div>
    </Card>
  )
}

async function check(subject: Subject, own: File | undefined): Promise<Checked> {
  const { checker, genesis, notices } = await fetchChecker(own)
  return { proven: await checker.checkProof(genesis, notices, subject, ask), isOwnGenesis: own !== undefined }
}

/** The code that verifies, and what it begins with. @param own the user's genesis; default: that of the server */
export async function fetchChecker(own: File | undefined) {
  if (own && own.size > GENESIS_BYTES_MAX) throw new Error(transactionTexts().tooLarge)
  const [checker, genesis, { notices = [], continuations = [] }] = await Promise.all([
    import('../proof/check.ts'),
    own?.text() ?? needed('genesis').then((value) => JSON.stringify(value)),
    needed<MastersAnswer>('masters'),
  ])
  return { checker, genesis, notices: { notices, continuations } }
}

async function needed<Value>(path: string): Promise<Value> {
  const answer = await ask<Value>(path)
  if (answer.refusal) throw new Error(answer.refusal.message)
  return answer.value
}
