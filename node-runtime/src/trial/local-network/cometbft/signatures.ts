/** Reads from the logs of the nodes of a cluster what it has signed for its engine. */
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import type { SignState } from '@baton/shared/formats/log/sign-state'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { readCommitted } from '../read-committed.ts'

/** What one cluster has signed, from the logs of all its nodes. A log keeps its newest entries only, so look often. */
export class SignedPlaces {
  readonly #cluster: string
  readonly #dataFolders: readonly string[]
  readonly #contents = new Map<string, string>()
  readonly #twice = new Set<string>()

  constructor(cluster: string, dataFolders: readonly string[]) {
    this.#cluster = cluster
    this.#dataFolders = dataFolders
  }

  /** @throws Error when a database cannot be read */
  look(): void {
    for (const [place, content] of this.#dataFolders.flatMap(signedIn)) {
      if ((this.#contents.get(place) ?? content) !== content) {
        this.#twice.add(`${this.#cluster} has signed two contents for ${place}`)
      }
      this.#contents.set(place, content)
    }
  }

  /** Number of places that have been seen. */
  get seen(): number {
    return this.#contents.size
  }

  /** Places with two contents, as sentences. */
  get twice(): readonly string[] {
    return [...this.#twice]
  }
}

function signedIn(dataFolder: string): readonly (readonly [place: string, content: string])[] {
  return signStatesIn(dataFolder).flatMap(({ last }) =>
    last === null ? [] : [[`height ${last.height}, round ${last.round}, ${last.step}`, last.content] as const],
  )
}

/** The sign states in the log of a node, oldest first. The node may be running. */
export function signStatesIn(dataFolder: string): readonly SignState[] {
  const entries = readCommitted(dataFolder, (tables, later) => {
    const rows = tables.prepare('SELECT position AS "index", kind, body FROM log ORDER BY position').all()
    let log = rows as unknown as Pick<LogEntry, 'index' | 'kind' | 'body'>[]
    for (const write of later) {
      if (write.kind === 'entry') log.push(write.entry)
      if (write.kind === 'truncate') log = log.filter(({ index }) => index <= write.after)
      if (write.kind === 'resetLog') log = []
    }
    return log
  })
  return entries.flatMap(({ kind, body }) => {
    if (kind !== 'signature') return []
    const entry = decodeContent(kind, body)
    if (!entry.ok) throw new Error(`${dataFolder} has a signature that cannot be read: ${entry.why}`)
    return entry.value.kind === 'signature' ? [entry.value.state] : []
  })
}
