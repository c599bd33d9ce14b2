import type { Header } from './header.ts'

/** What `--preview` shows of a file, beside its actions. */
export class Survey {
  encoding = ''
  /** Null when the file is no table. */
  header: Header | null = null
  readonly #notes = new Map<string, { count: number; readonly line: number }>()

  /** Something that is no error, but may be a mistake. @param what one of few texts */
  note(what: string, line: number): void {
    const known = this.#notes.get(what)
    if (known === undefined) this.#notes.set(what, { count: 1, line })
    else known.count += 1
  }

  /** Each with how often it was noted, and the first line. */
  get notes(): readonly { readonly what: string; readonly count: number; readonly line: number }[] {
    return [...this.#notes].map(([what, { count, line }]) => ({ what, count, line }))
  }
}
