/** Applies a log entry to the state of the node, on the master that wrote it and on its followers. */

import { unreachable } from '../../../base/assert.ts'
import type { Credential, Height, Jws, LogIndex } from '../../../base/ids.ts'
import { reject } from '../../../base/step.ts'
import type { EntryContent, TokenContent } from '../../../formats/log/entry-content.ts'
import type { LogEntry } from '../../../formats/log/types.ts'
import { decodeBlock } from '../../chain/codec/block.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import { type CurrentStep, later, setLog } from '../current-step.ts'
import { NO_FACTS } from '../facts.ts'
import { reachAfter, type Shown } from '../recovery/reach.ts'
import { tipHeight } from '../state.ts'
import { compareDecided } from './given-up-chain.ts'
import { leaveOnDisk } from './on-disk.ts'
import { afterEntry, changeRecords, forgetRecords } from './records/series.ts'
import { keepSignature } from './signatures.ts'
import type { DecidedHeight, KnownBody, LogState } from './types.ts'

/** `from: 'own'`: this master has just written the entry, so its contents are already known and verified. */
export function interpret(
  step: CurrentStep,
  { index, token }: Pick<LogEntry, 'index' | 'token'>,
  content: EntryContent,
  from: 'own' | 'master',
): void {
  const tip = tipHeight(step.state)
  switch (content.kind) {
    case 'barrier':
      return
    case 'vote':
    case 'proposal':
    case 'polka':
      if (content.kind === 'vote') extendReach(step, index, content)
      if (content.height > tip) setLog(step, { acts: [...step.state.log.acts, { index, content }] })
      return
    case 'body': {
      if (from === 'own') return
      const block = decodeBlock(step.context.hash, content.block)
      if (!block.ok) {
        reject(step, { code: block.code, why: `block in log entry ${index}: ${block.why}` })
        return
      }
      if (block.value.header.height <= tip) return
      const known = step.state.log.bodies.get(block.value.hash)
      keepBody(step, { block: block.value, facts: known?.facts ?? NO_FACTS, logged: index })
      return
    }
    case 'decided': {
      if (from === 'own') return
      const certificate = decodeCertificate(content.certificate)
      if (!certificate.ok) {
        reject(step, { code: certificate.code, why: `certificate in log entry ${index}: ${certificate.why}` })
        return
      }
      const height = certificate.value.height
      extendReach(step, index, { kind: 'height', height })
      if (height <= tip) {
        setLog(step, { executedAt: [...step.state.log.executedAt, { height, index }] })
        compareDecided(step, certificate.value)
        return
      }
      keepDecided(step, { index, certificate: certificate.value, certified: false, asked: false })
      const { log, results } = step.state
      const first = results.differing === null ? log.onDisk?.from : tip
      if (first !== undefined) setLog(step, leaveOnDisk(log, tip, first, height))
      later(step, { kind: 'execute' })
      return
    }
    case 'token':
      // The master verified the credential before it wrote the entry, but each node also verifies it itself (ID4).
      if (from === 'master') learnToken(step, content.credential)
      keepTokenHeight(step, content)
      return
    case 'legacy': {
      const { kind: _, ...mark } = content
      extendReach(step, index, content)
      const reach = step.state.log.reach.at(-1)!.height
      // Compacted marks are dropped: their acts belong to decided heights.
      const transferMarks = step.state.log.transferMarks.filter((known) => known.index > step.state.guard.base.index)
      setLog(step, { transferMarks: [...transferMarks, { ...mark, index, token, reach }] })
      return
    }
    case 'signature':
      keepSignature(step, { index, state: content.state })
      return
    case 'records':
      changeRecords(step, afterEntry(step.state.log.records, index, content))
      return
    default:
      unreachable(content)
  }
}

/** For a decision of this master, `writeDecided` calls this, because it knows the height without decoding the certificate. */
export function extendReach(step: CurrentStep, index: LogIndex, shown: Shown): void {
  const { reach } = step.state.log
  const before = reach.at(-1) ?? null
  const reached = reachAfter(before, shown)
  if (reached !== null && reached !== before) setLog(step, { reach: [...reach, { ...reached, index }] })
}

/** RC1: the lowest height of a token counts, whichever master wrote it. The heights of replaced tokens are dropped. */
function keepTokenHeight(step: CurrentStep, content: TokenContent): void {
  const { log, peers } = step.state
  if (!lowersHeight(log, content)) return
  const known = new Set([...peers.masterships.values()].map((mastership) => mastership.credential.grant))
  const kept = [...log.tokenHeights].filter(([grant]) => known.has(grant) || log.unverified.has(grant))
  setLog(step, { tokenHeights: new Map([...kept, [content.credential.grant, content.height]]) })
}

export function lowersHeight({ tokenHeights }: Pick<LogState, 'tokenHeights'>, entry: TokenContent): boolean {
  return entry.height < (tokenHeights.get(entry.credential.grant) ?? Number.POSITIVE_INFINITY)
}

/** NW1: requests verification of a credential from this log, or from a transferred one, unless it is known already. */
export function learnToken(step: CurrentStep, credential: Credential): void {
  const { peers, log } = step.state
  for (const known of [...peers.masterships.values(), ...peers.superseded])
    if (known.credential.grant === credential.grant) return
  setLog(step, { unverified: new Map(log.unverified).set(credential.grant, credential) })
  step.send.push({ kind: 'verifyCredentials', credentials: [credential] })
}

/** Removes credentials that are verified or have failed verification. When none is left, the height that waited for them starts. */
export function verified(step: CurrentStep, grants: readonly Jws[]): void {
  const { unverified } = step.state.log
  if (!grants.some((grant) => unverified.has(grant))) return
  const left = new Map([...unverified].filter(([grant]) => !grants.includes(grant)))
  setLog(step, { unverified: left })
  if (left.size === 0) later(step, { kind: 'execute' })
}

export function keepDecided(step: CurrentStep, entry: DecidedHeight): void {
  setLog(step, { decided: new Map(step.state.log.decided).set(entry.certificate.height, entry) })
}

export function keepBody(step: CurrentStep, body: KnownBody): void {
  setLog(step, { bodies: new Map(step.state.log.bodies).set(body.block.hash, body) })
}

/** The block of `height` is executed. `index`: the entry of its decision, if the log has one. */
export function forgetExecuted(step: CurrentStep, height: Height, index: LogIndex | null): void {
  const { acts, bodies, decided, executedAt } = step.state.log
  setLog(step, {
    acts: acts.filter((act) => act.content.height > height),
    bodies: new Map([...bodies].filter(([, known]) => known.block.header.height > height)),
    decided: new Map([...decided].filter(([of]) => of > height)),
    executedAt: index === null ? executedAt : [...executedAt, { height, index }],
  })
}

/** GU3: the entries above `after` were truncated. Removes from the state what they said. */
export function forgetAfter(step: CurrentStep, after: LogIndex): void {
  forgetRecords(step, after)
  const { bodies, acts, transferMarks, decided, executedAt, reach, signatures } = step.state.log
  setLog(step, {
    acts: acts.filter((act) => act.index <= after),
    transferMarks: transferMarks.filter(({ index }) => index <= after),
    signatures: signatures.filter(({ index }) => index <= after),
    executedAt: executedAt.filter(({ index }) => index <= after),
    reach: reach.filter(({ index }) => index <= after),
    bodies: new Map(
      [...bodies].map(([hash, body]) => [
        hash,
        body.logged !== null && body.logged > after ? { ...body, logged: null } : body,
      ]),
    ),
    // A decided block stays decided. It only loses its place in the log.
    decided: new Map(
      [...decided].map(([height, entry]) => [
        height,
        entry.index !== null && entry.index > after ? { ...entry, index: null } : entry,
      ]),
    ),
  })
}
