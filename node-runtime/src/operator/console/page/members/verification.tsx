/** Verifies the series of changes from genesis in this browser. Until then, the page shows what a node says. */

import type { MemberList } from '@baton/shared/formats/members/member-list'
import { useRef, useState } from 'preact/hooks'
import { Card, Form, Said, Verdict } from '../parts/elements.tsx'
import { fetchChecker } from '../parts/proof-card.tsx'
import { ask } from '../state/session.ts'
import { transactionTexts } from '../text/transaction.ts'
import { texts } from './texts.ts'

export type Verified =
  { readonly members: MemberList; readonly isOwnGenesis: boolean } | { readonly members: null; readonly why: string }

interface Props {
  readonly verified: Verified | null
  /** The verified list ends with the change that the node names as its newest. */
  readonly isCurrent: boolean
  readonly setVerified: (verified: Verified | null) => void
}

export function Verification({ verified, isCurrent, setVerified }: Props) {
  const [text, transaction] = [texts(), transactionTexts()]
  const file = useRef<HTMLInputElement>(null)
  const [busy, setBusy] = useState(false)
  async function submit() {
    if (busy) return
    setBusy(true)
    setVerified(null)
    setVerified(await verify(file.current?.files?.[0]).catch((error: Error) => ({ members: null, why: error.message })))
    setBusy(false)
  }
  return (
    <Card title={transaction.proof}>
      <p class="soft">{text.how}</p>
      <Form submit={submit}>
        <label>
          {transaction.ownGenesis}
          <input type="file" accept=".json" ref={file} onChange={() => setVerified(null)} />
        </label>
        <button type="submit" class="primary" aria-disabled={busy}>
          {text.verify}
        </button>
      </Form>
      <div aria-live="polite">
        {verified && !isCurrent && (
          <Verdict tone="bad" says={transaction.notProven}>
            {verified.members === null ? <Said text={verified.why} /> : text.differs}
          </Verdict>
        )}
        {verified?.members && isCurrent && (
          <Verdict tone="good" says={text.proven(verified.members.changes.length)}>
            {text.unproven}
            <small>
              {verified.isOwnGenesis ? transaction.fromOwn : transaction.fromServer}{' '}
              <code>{verified.members.genesis}</code>
            </small>
          </Verdict>
        )}
      </div>
    </Card>
  )
}

async function verify(own: File | undefined): Promise<Verified> {
  const { checker, genesis, notices } = await fetchChecker(own)
  return { members: await checker.checkMembers(genesis, notices, ask), isOwnGenesis: own !== undefined }
}
