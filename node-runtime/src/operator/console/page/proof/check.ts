/** Proves what the page shows from genesis, with the code of the client library. Loaded when it is first needed. */

import { BatonError, isErrorCode } from '@baton/shared/base/errors'
import type { Hash, Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { queryRecord } from '@baton/shared/core/ledger/built-in/records'
import { genesisHash, parseGenesis } from '@baton/shared/formats/genesis/schema'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { askChanges } from '../../../../client/ask-changes.ts'
import { type Anchor, makeProof, type SavedProof, type Subject, trustWith } from '../../../../client/proof-file.ts'
import { nodeSource } from '../../../../client/proof-source.ts'
import { Prover } from '../../../../client/prover.ts'
import type { Answer } from '../state/session.ts'
import { sha256 } from './sha256.ts'

const NEXT_BLOCK_PAUSE_MS = 250
const OVERDUE_MS = 2_000

/** The page asks only for records. The whole application would double the size of this script. */
const application: Anchor['application'] = () => ({
  query: (path, view) => queryRecord(path.slice('record/'.length), view),
})

type Ask = (path: string) => Promise<Answer<unknown>>

export interface Proven extends SavedProof {
  readonly genesis: Hash
}

/** @param notices of owners about keys since genesis @throws Error that says why it is not proven */
export async function checkProof(
  genesisText: string,
  notices: readonly Jws[],
  subject: Subject,
  ask: Ask,
): Promise<Proven> {
  const { genesis, get, known } = await knownFrom(genesisText, notices, ask)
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
    known.notices,
  )
  return { ...proof, genesis: genesisHash(sha256, genesis) }
}

/** As far as the node proves the changes. @throws Error */
export async function checkMembers(genesisText: string, notices: readonly Jws[], ask: Ask): Promise<MemberList> {
  return (await knownFrom(genesisText, notices, ask)).known.trust.members
}

async function knownFrom(genesisText: string, notices: readonly Jws[], ask: Ask) {
  const parsed = parseGenesis(genesisText)
  if (!parsed.ok) throw new Error(`genesis: ${parsed.why}`)
  const genesis = parsed.value
  const get = async (path: string) => {
    const { value, refusal } = await ask(path.slice('/v1/'.length))
    if (refusal) throw new BatonError(isErrorCode(refusal.error) ? refusal.error : 'INTERNAL', refusal.message)
    return value
  }
  const known = await trustWith(genesis, [...notices.slice(0, LIMITS.notices), ...(await askChanges(get, 0))])
  return { genesis, get, known }
}
