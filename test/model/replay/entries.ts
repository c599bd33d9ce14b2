/** Converts the entries of a trace into real log entries and back. */
import { encodeContent } from '@baton/shared/codec/entry-content'
import type { GuardInput } from '@baton/shared/core/guard/machine-types'
import type { Hash, Height, Round } from '@baton/shared/ids'

type Append = Extract<GuardInput, { kind: 'append' }>

/** The value of a vote is the first digit of its block hash. */
export function voteFor(height: number, value: number): Append {
  const block = `${value}`.padEnd(64, '0') as Hash
  const vote = { kind: 'vote', height: height as Height, round: 0 as Round, type: 'precommit', block } as const
  return { kind: 'append', entryKind: 'vote', body: encodeContent(vote) }
}

export function voteValue(block: Hash | null): number {
  return block === null ? 0 : Number(block[0])
}

/** The guard does not read certificates, so one byte with the height is enough. */
export function decided(height: number): Append {
  return { kind: 'append', entryKind: 'decided', body: Uint8Array.of(height) }
}

export function heightOfDecided(certificate: Uint8Array): number {
  return certificate[0] ?? 0
}
