/** Records that a master writes besides its acts: block bodies, polkas, decisions, and tokens of other clusters. */
import { assert } from '../../../assert.ts'
import { encodeCertificate } from '../../../codec/certificate.ts'
import type { Mastership } from '../../../crypto/statement-types.ts'
import type { Hash, Height, Round } from '../../../ids.ts'
import type { Vote } from '../../consensus/messages.ts'
import type { CommitCertificate } from '../../ledger/types.ts'
import { isNamed } from '../peers/superseded.ts'
import { workingHeight } from '../recovery/epoch-ack.ts'
import { later, type Turn } from '../turn.ts'
import { keepBody } from './interpret.ts'
import { writeRecord } from './run-guard.ts'

/** GU7: the body is in the log before any act that names it. */
export function logBody(turn: Turn, block: Hash): void {
  const body = turn.state.bodies.get(block)
  assert(body !== undefined, `GU7: an act names block ${block}, whose body is missing`)
  if (body.logged !== null) return
  const index = turn.state.guard.last.index + 1
  writeRecord(turn, { kind: 'body', block: body.block.bytes }, null)
  keepBody(turn, { ...body, logged: index as never })
}

/** GU7: writes the polka before the vote that locks on it, so that a new master can prove the lock. */
export function logPolka(turn: Turn, height: Height, round: Round, block: Hash, polka: readonly Vote[]): void {
  const votes = polka.map(({ cluster, generation, epoch, signature }) => ({ cluster, generation, epoch, signature }))
  writeRecord(turn, { kind: 'polka', height, round, block, votes }, null)
}

/** Writes a decided height into the log. The block is executed in a later turn, when the entry is on its way to the standby. */
export function logDecided(turn: Turn, certificate: CommitCertificate, certified: boolean): void {
  logBody(turn, certificate.block)
  const index = turn.state.guard.last.index + 1
  writeRecord(
    turn,
    { kind: 'decided', certificate: encodeCertificate(certificate) },
    { kind: 'height', height: certificate.height },
  )
  const entry = { index: index as never, certificate, certified, asked: false }
  turn.state = { ...turn.state, decided: new Map(turn.state.decided).set(certificate.height, entry) }
  later(turn, { kind: 'execute' })
}

/**
 * NW1: records the token of another cluster. A recovering token is acknowledged only when its record is held, so that a successor also
 * rejects the old token. A token that is recorded again keeps its first height: the acknowledgements rest on it (RC1).
 */
export function logToken(turn: Turn, { cluster, generation, epoch, recovering, credential }: Mastership): void {
  const release = recovering ? ({ kind: 'token', cluster, token: { generation, epoch } } as const) : null
  const height = turn.state.tokenHeights.get(credential.grant) ?? workingHeight(turn.state)
  writeRecord(turn, { kind: 'token', credential, height }, release)
}

/** NW1: a follower that begins after a compaction learns tokens from blocks. So those that no block names yet are recorded again before it. */
export function renewTokens(turn: Turn): void {
  const { masterships, config } = turn.state
  for (const [cluster, mastership] of masterships) {
    if (cluster !== config.election.cluster && !isNamed(turn.state, mastership)) logToken(turn, mastership)
  }
}
