/** Proves what the page shows from genesis, with the code of the client library. Loaded when it is first needed. */

import { BatonError, isErrorCode } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { queryRecord } from '@baton/shared/core/ledger/built-in/records'
import { genesisHash, parseGenesis } from '@baton/shared/formats/genesis/schema'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { isContinuationNotice } from '@baton/shared/trust/continuation-notice'
import type { MastersAnswer } from '../../../../api/node-service.ts'
import { askChanges } from '../../../../client/ask-changes.ts'
import { type Anchor, makeProof, type SavedProof, type Subject, trustWith } from '../../../../client/proof-file.ts'
import { nodeSource } from '../../../../client/proof-source.ts'
import { Prover } from '../../../../client/prover.ts'
import { sha256 } from './sha256.ts'

const NEXT_BLOCK_PAUSE_MS = 250
const OVERDUE_MS = 2_000

/** The page asks only for records. The whole application would double the size of this script. */
const application: Anchor['application'] = () => ({
  query: (path, view) => queryRecord(path.slice('record/'.length), view),
})

type Ask = (path: string) => Promise<{
  readonly value?: unknown
  readonly refusal?: { readonly error: string; readonly message: string } | undefined
  readonly stale?: string | null | undefined
}>

type SaidNotices = Required<Pick<MastersAnswer, 'notices' | 'continuations'>>

export interface Proven extends SavedProof {
  readonly genesis: Hash
}

/** @throws Error that says why it is not proven */
export async function checkProof(genesisText: string, said: SaidNotices, subject: Subject, ask: Ask): Promise<Proven> {
  const { genesis, get, known } = await knownFrom(genesisText, said, ask)
  const overdue = performance.now() + newestSet(known.trust.members).policy.heartbeatBlockMs + OVERDUE_MS
  const source = nodeSource({
    get,
    async awaitBlock() {
      if (performance.now() > overdue) throw new Error('the next block, which would certify the result, does not come')
      await new Promise((resolve) => setTimeout(resolve, NEXT_BLOCK_PAUSE_MS))
    },
  })
  const proof = await makeProof(
    new Prover(genesis, known.trust, source),
    { genesis, application },
    subject,
    known.notices.filter((line) => !isContinuationNotice(line)),
  )
  return { ...proof, genesis: genesisHash(sha256, genesis) }
}

/** As far as the node proves the changes. @throws Error */
export async function checkMembers(genesisText: string, said: SaidNotices, ask: Ask): Promise<MemberList> {
  return (await knownFrom(genesisText, said, ask)).known.trust.members
}

async function knownFrom(genesisText: string, said: SaidNotices, ask: Ask) {
  const parsed = parseGenesis(genesisText)
  if (!parsed.ok) throw new Error(`genesis: ${parsed.why}`)
  const genesis = parsed.value
  const get = async (path: string) => {
    const { value, refusal, stale } = await ask(path.slice('/v1/'.length))
    if (refusal) throw new BatonError(isErrorCode(refusal.error) ? refusal.error : 'INTERNAL', refusal.message)
    if (stale === 'other-chain') throw new Error('the node says that it has blocks or results that the network has not')
    return value
  }
  const first = [...said.notices.slice(0, LIMITS.notices), ...(await askChanges(get, 0))]
  const known = await trustWith(genesis, first, said.continuations.slice(0, LIMITS.continuations))
  return { genesis, get, known }
}
