/**
 * GU2, GU7, NW3: a cluster signs an act only when the act is held and its block body is known, and it never signs two
 * different acts for the same height, round and type.
 */

import { compareTokens, type Height, type Token } from '@baton/shared/base/ids'
import type { UnsignedAct } from '@baton/shared/core/node/io'
import type { EntryContent } from '@baton/shared/formats/log/entry-content'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { blockOf, contentOf } from '../decoded.ts'
import type { Host } from '../host.ts'
import { type Contradicts, electableWith, isVoid, type Scene, type SignedAct } from './scene.ts'

export class Acts {
  signatures = 0
  readonly #scene: Scene
  readonly #contradicts: Contradicts
  /** The first act of each place, for proposals and votes. */
  readonly #acts = new Map<string, SignedAct>()
  readonly #all: SignedAct[] = []

  constructor(scene: Scene, contradicts: Contradicts) {
    this.#contradicts = contradicts
    this.#scene = scene
  }

  signed(host: Host, act: SignedAct, unsigned: UnsignedAct): void {
    this.signatures += 1
    const entry = entryOf(host, act.token, unsigned)
    if (entry !== null) this.#recorded(host, entry, unsigned, act.place)
    else if (heightOf(unsigned) > host.state.chain.tip.height) {
      // The entry of an act at an executed height may be compacted.
      this.#scene.breach('GU2 signs only what is held', `${host.node} signs ${act.place} without an entry of it`)
    }
    this.#all.push(act)
    this.#enter(this.#acts, act)
  }

  recount(): void {
    const acts = new Map<string, SignedAct>()
    for (const act of this.#all) this.#enter(acts, act)
    if (acts.size !== this.#acts.size)
      this.#scene.breach('the recount finds the same', 'the acts of a cluster were miscounted')
  }

  #enter(acts: Map<string, SignedAct>, act: SignedAct): void {
    const first = acts.get(act.place)
    if (first === undefined) acts.set(act.place, act)
    else if (first.value !== act.value) {
      const what = `${act.place} as ${first.value} and ${act.value}`
      this.#contradicts('NW3 no two acts for one height, round and type', what, first, act)
    }
  }

  #recorded(host: Host, entry: LogEntry, unsigned: UnsignedAct, what: string): void {
    const required = isVoid(this.#scene, host.cluster, entry.token) ? [] : electableWith(this.#scene, host)
    for (const other of required) {
      if (other.hasDurably(entry.index, entry.hash)) continue
      const where = `not on the disk of ${other.node}`
      this.#scene.breach('GU2 signs only what is held', `${host.node} signs ${what}, ${where}`)
    }
    if (!hasBody(host, entry, unsigned)) {
      this.#scene.breach('GU7 signs only with the body', `${host.node} signs ${what} before it has the body`)
    }
  }
}

/** True when the block of a proposal or of a non-nil vote is in the log before it, or was executed. */
function hasBody(host: Host, { index }: LogEntry, unsigned: UnsignedAct): boolean {
  const block = unsigned.kind === 'vote' ? unsigned.vote.block : unsigned.proposal.block
  if (block === null || heightOf(unsigned) <= host.state.chain.tip.height) return true
  const { entries } = host.disk
  for (let at = entries.length - 1; at >= 0; at--) {
    const entry = entries[at]!
    if (entry.kind === 'body' && entry.index < index && blockOf(entry.body).hash === block) return true
  }
  return false
}

/** The entry of this act under its own token. By the time the act leaves, a new mastership of this node may have written the act again. */
function entryOf(host: Host, token: Token, unsigned: UnsignedAct): LogEntry | null {
  const { entries } = host.disk
  for (let at = entries.length - 1; at >= 0; at--) {
    const entry = entries[at]!
    const order = compareTokens(entry.token, token)
    if (order < 0) break
    if (order === 0 && entry.kind === unsigned.kind && isEntryOf(contentOf(entry), unsigned)) return entry
  }
  return null
}

function isEntryOf(content: EntryContent, unsigned: UnsignedAct): boolean {
  if (unsigned.kind === 'vote') {
    const { height, round, type, block } = unsigned.vote
    return (
      content.kind === 'vote' &&
      content.height === height &&
      content.round === round &&
      content.type === type &&
      content.block === block
    )
  }
  const { height, round, validRound, block } = unsigned.proposal
  return (
    content.kind === 'proposal' &&
    content.height === height &&
    content.round === round &&
    content.validRound === validRound &&
    content.block === block
  )
}

function heightOf(unsigned: UnsignedAct): Height {
  return unsigned.kind === 'vote' ? unsigned.vote.height : unsigned.proposal.height
}
