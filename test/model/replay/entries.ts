/** Converts the entries of a trace into real log entries and back. The guard reads no body but a barrier's, so the others are a few bytes. */

import type { GuardInput } from '@baton/shared/core/mastership/guard/machine-types'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import type { LogEntry } from '@baton/shared/formats/log/types'
import type { SpecEntry } from './itf.ts'

type Written = Pick<SpecEntry, 'kind' | 'height'> & Partial<Pick<SpecEntry, 'value' | 'from'>>

export function append({ kind, height, value = 0, from = '' }: Written): Extract<GuardInput, { kind: 'append' }> {
  const entryKind = kind === 'vote' || kind === 'decided' ? kind : 'legacy'
  return { kind: 'append', entryKind, body: Uint8Array.of(height, value, ...Buffer.from(from)) }
}

/** The life of an entry's author is that of the preceding barrier. */
export function entriesOf(entries: readonly LogEntry[]): readonly SpecEntry[] {
  let life = 0
  return entries.map(({ kind, token: { epoch }, body, index }) => {
    if (kind !== 'barrier') {
      const from = Buffer.from(body.subarray(2)).toString()
      return { kind: kind === 'legacy' ? 'read' : kind, epoch, life, height: body[0]!, value: body[1]!, from }
    }
    const content = decodeContent(kind, body)
    if (!content.ok || content.value.kind !== 'barrier') throw new Error(`entry ${index} cannot be read`)
    life = lifeOf(content.value.process)
    return { kind, epoch, life, height: 0, value: 0, from: '' }
  })
}

export function lifeOf(nonce: string): number {
  return Number(nonce.split('/')[1])
}
