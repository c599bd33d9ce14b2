/** The options of `submit` that say how its file is read. */
import { InvalidArgumentError } from 'commander'
import type { OutputOptions } from '../../platform/program/command-io.ts'
import { DOUBT_KINDS, type DoubtKind } from '../input/doubt.ts'

export interface ReadingOptions extends OutputOptions {
  /** Standard name. */
  readonly encoding?: string
  /** For a table: the key of the record that a row writes, or the file of a mapping. */
  readonly record?: string
  readonly mapping?: string
  readonly sheet?: string
  readonly headerLine?: number
  readonly skip?: readonly Skipped[]
  readonly trim?: boolean
  readonly sealFor?: readonly string[]
  readonly accept?: readonly DoubtKind[]
  /** False: payments need none. */
  readonly references?: boolean
  /** Control totals. */
  readonly count?: number
  readonly total?: string
}

type Skipped = 'hidden' | { readonly from: number; readonly to: number }

export function acceptOption(text: string, before: readonly DoubtKind[] = []): readonly DoubtKind[] {
  const kinds = text.split(',').map((word) => DOUBT_KINDS.find((kind) => kind === word.trim()))
  if (kinds.every((kind) => kind !== undefined)) return [...before, ...kinds]
  throw new InvalidArgumentError(`It must be one or more of ${DOUBT_KINDS.join(', ')}, with commas.`)
}

export function skipOption(text: string, before: readonly Skipped[] = []): readonly Skipped[] {
  const skipped = text.split(',').map((word): Skipped => {
    if (word.trim() === 'hidden') return 'hidden'
    const [, from, to = from] = /^([1-9]\d*)(?:-(\d+))?$/.exec(word.trim()) ?? []
    if (Number(from) <= Number(to)) return { from: Number(from), to: Number(to) }
    throw new InvalidArgumentError('It must be lines such as 7,20-22, or hidden.')
  })
  return [...before, ...skipped]
}
