/** Reads from the logs of the nodes of a cluster what it has signed for its engine. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { decodeContent } from '@baton/shared/codec/entry-content'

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

/** The database is opened read-only, so the node may be running. */
function signedIn(dataFolder: string): readonly (readonly [place: string, content: string])[] {
  const database = new DatabaseSync(join(dataFolder, 'node.db'), { readOnly: true })
  try {
    const rows = database.prepare("SELECT body FROM log WHERE kind = 'signature' ORDER BY position").all()
    return rows.flatMap(({ body }) => {
      const entry = decodeContent('signature', body as Uint8Array)
      if (!entry.ok) throw new Error(`${dataFolder} has a signature that cannot be read: ${entry.why}`)
      const last = entry.value.kind === 'signature' ? entry.value.state.last : null
      return last === null ? [] : [[`height ${last.height}, round ${last.round}, ${last.step}`, last.content] as const]
    })
  } finally {
    database.close()
  }
}
