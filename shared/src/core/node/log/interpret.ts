/** Applies a log entry to the state of the node, on the master that wrote it and on its followers. */
import { unreachable } from '../../../assert.ts'
import { decodeBlock } from '../../../codec/block.ts'
import { decodeCertificate } from '../../../codec/certificate.ts'
import type { Credential } from '../../../crypto/statement-types.ts'
import type { LogIndex } from '../../../ids.ts'
import type { LogRecord, TokenRecord } from '../../guard/records.ts'
import { NO_FACTS } from '../facts.ts'
import { type KnownBody, tipHeight } from '../state.ts'
import { later, reject, type Turn } from '../turn.ts'
import { newestAddition } from './additions.ts'
import { keepSignature } from './signatures.ts'

/** `from: 'own'`: this master has just written the record, so its contents are already known and verified. */
export function interpret(turn: Turn, index: LogIndex, record: LogRecord, from: 'own' | 'master'): void {
  const tip = tipHeight(turn.state)
  switch (record.kind) {
    case 'barrier':
      turn.state = { ...turn.state, addition: newestAddition(turn.state.addition, index, record.process) }
      return
    case 'vote':
    case 'proposal':
    case 'polka':
      if (record.height > tip) turn.state = { ...turn.state, acts: [...turn.state.acts, { index, record }] }
      return
    case 'body': {
      if (from === 'own') return
      const block = decodeBlock(turn.context.hash, record.block)
      if (!block.ok) {
        reject(turn, { code: block.code, why: `block in log entry ${index}: ${block.why}` })
        return
      }
      if (block.value.header.height <= tip) return
      const known = turn.state.bodies.get(block.value.hash)
      keepBody(turn, { block: block.value, facts: known?.facts ?? NO_FACTS, logged: index })
      return
    }
    case 'decided': {
      if (from === 'own') return
      const certificate = decodeCertificate(record.certificate)
      if (!certificate.ok) {
        reject(turn, { code: certificate.code, why: `certificate in log entry ${index}: ${certificate.why}` })
        return
      }
      const height = certificate.value.height
      if (height <= tip) {
        turn.state = { ...turn.state, executedAt: [...turn.state.executedAt, { height, index }] }
        return
      }
      const decided = new Map(turn.state.decided).set(height, {
        index,
        certificate: certificate.value,
        certified: false,
        asked: false,
      })
      turn.state = { ...turn.state, decided }
      later(turn, { kind: 'execute' })
      return
    }
    case 'token':
      // The master verified the credential before it wrote the record, but each node also verifies it itself (ID4).
      if (from === 'master') learnToken(turn, record.credential)
      keepTokenHeight(turn, record)
      return
    case 'legacy': {
      const { kind: _, ...mark } = record
      // Compacted marks are dropped: their acts belong to decided heights.
      const legacies = turn.state.legacies.filter((known) => known.index > turn.state.guard.base.index)
      turn.state = { ...turn.state, legacies: [...legacies, { ...mark, index, token: turn.state.guard.token }] }
      return
    }
    case 'signature':
      keepSignature(turn, { index, state: record.state })
      return
    default:
      unreachable(record)
  }
}

/** RC1: the first record of a token counts, whichever master wrote it. The heights of replaced tokens are dropped. */
function keepTokenHeight(turn: Turn, { credential, height }: TokenRecord): void {
  const { tokenHeights, masterships } = turn.state
  if (tokenHeights.has(credential.grant)) return
  const known = new Set([...masterships.values()].map((mastership) => mastership.credential.grant))
  const kept = [...tokenHeights].filter(([grant]) => known.has(grant))
  turn.state = { ...turn.state, tokenHeights: new Map([...kept, [credential.grant, height]]) }
}

/** NW1: requests verification of a credential from this log, or from a transferred one, unless it is known already. */
export function learnToken(turn: Turn, credential: Credential): void {
  const { masterships, superseded, unverified } = turn.state
  for (const known of [...masterships.values(), ...superseded]) if (known.credential.grant === credential.grant) return
  turn.state = { ...turn.state, unverified: new Map(unverified).set(credential.grant, credential) }
  turn.send.push({ kind: 'verifyCredentials', credentials: [credential] })
}

export function keepBody(turn: Turn, body: KnownBody): void {
  turn.state = { ...turn.state, bodies: new Map(turn.state.bodies).set(body.block.hash, body) }
}

/** GU3: the entries above `after` were truncated. Removes from the state what they said. */
export function forgetAfter(turn: Turn, after: LogIndex): void {
  const { bodies, acts, legacies, decided, executedAt, signatures, addition } = turn.state
  turn.state = {
    ...turn.state,
    addition: addition !== null && addition.index > after ? null : addition,
    acts: acts.filter((act) => act.index <= after),
    legacies: legacies.filter(({ index }) => index <= after),
    signatures: signatures.filter(({ index }) => index <= after),
    executedAt: executedAt.filter(({ index }) => index <= after),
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
  }
}
