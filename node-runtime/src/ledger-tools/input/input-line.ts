import type { DoubtKind } from './doubt.ts'

/** An action in the input of `baton submit`: a line, or an element of a JSON list. */
export interface InputLine {
  /** The line on which it begins, from 1. Blank lines count too. */
  readonly number: number
  /** Its place in a list, from 1; null when the input has one action a line. */
  readonly item: number | null
  /** Its number in the progress files and nonces of versions 0.1.0 and 0.2.0 (CLI22). */
  readonly order: number
  readonly text: string
  /** The readers of `--seal-for`. */
  readonly sealFor?: readonly string[]
  /** Why it is no action, when that shows without parsing it. */
  readonly wrong?: string
  /** While it is wrong, no later line is submitted: the later ones follow from it. */
  readonly isNeeded?: boolean
  /** The input ends in it, without a line end. */
  readonly isCut?: boolean
  /** It is wrong only because of this doubt. A file with such a line is refused as a whole (CLI14). */
  readonly doubt?: DoubtKind
}

/** `line 7`, or `item 5 of the list (line 7)`. */
export function nameOf({ number, item }: InputLine): string {
  return item === null ? `line ${number}` : `item ${item} of the list (line ${number})`
}

/** The same for JSON. */
export function placeOf({ number, item }: InputLine): object {
  return item === null ? { line: number } : { line: number, item }
}

export function lineEnds(text: string): number {
  return text.match(/\r\n|\n|\r/g)?.length ?? 0
}

/** Cuts decoded text into actions. It keeps no more than one incomplete action. */
export interface Splitter {
  write(text: string): readonly InputLine[]
  end(): readonly InputLine[]
}

export const TOO_LONG = 'it is longer than any transaction: a quote or a line end may be missing'
