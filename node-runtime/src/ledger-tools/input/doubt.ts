/** A doubt is a sign that a line would be signed otherwise than a person reads it. The user can accept each kind (CLI14). */
import type { InputLine } from './input-line.ts'

export const DOUBT_KINDS = [
  'totals',
  'amounts',
  'dates',
  'shortened',
  'keys',
  'cells',
  'hidden',
  'void',
  'shown',
  'currency',
  'columns',
  'sheets',
  'cut',
  'receivers',
] as const
export type DoubtKind = (typeof DOUBT_KINDS)[number]

export interface Doubt {
  readonly kind: DoubtKind
  /** The cause, and what ends it. */
  readonly why: string
}

/** The line has no action, and stops input that cannot be checked beforehand. */
export function doubted(line: Pick<InputLine, 'number' | 'item' | 'order'>, { kind, why }: Doubt): InputLine {
  return { ...line, text: '', wrong: `${why} (or --accept ${kind})`, isNeeded: true, doubt: kind }
}
