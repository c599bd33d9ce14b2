/**
 * A query is proven by running it again. The node notes the entries of the state that the query reads, and proves each. The reader runs the same query
 * on a view that has only these entries, so no kind of query needs a proof of its own.
 */
import type { ClusterId, Hash, Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Application, QueryOutcome, QueryView } from '../application.ts'
import { CREATOR_PREFIX, readCreator } from '../execution/earlier-records.ts'
import { VOTES_KEY, votesIn } from '../execution/rules-votes.ts'
import { listedIn } from '../state/key-order.ts'
import { minterKey } from '../state/ledger-keys.ts'
import { SYSTEM_PREFIX } from '../types.ts'

/** The part of an application that a reader needs. */
export type Queries = Pick<Application, 'query'>

/** What a reader has verified. An entry that is null is proven to be absent. */
export interface ProvenFacts {
  readonly entries: ReadonlyMap<string, Uint8Array | null>
  readonly executed: ReadonlyMap<Hash, NonNullable<ReturnType<QueryView['executed']>>>
  /** The cluster of each owner key of genesis. */
  readonly owners: ReadonlyMap<PublicKey, ClusterId>
}

export type Rerun =
  | { readonly kind: 'answered'; readonly outcome: QueryOutcome }
  | { readonly kind: 'needs-transaction'; readonly id: Hash }
  | { readonly kind: 'needs-state'; readonly what: string }

/** Adds to `keys` the entries that `rerunQuery` will need, up to `LIMITS.provenEntries`, or a page of a list. */
export function notingView(view: QueryView, keys: Set<string>): QueryView {
  const note = (key: string) => {
    if (keys.size < LIMITS.provenEntries) keys.add(key)
  }
  return {
    ...view,
    get(key) {
      if (!key.startsWith(SYSTEM_PREFIX)) note(key)
      return view.get(key)
    },
    *listed(...asked) {
      for (const entry of view.listed?.(...asked) ?? []) {
        if (keys.size < LIMITS.listedEntries) keys.add(entry[0])
        yield entry
      }
    },
    creator(record) {
      note(CREATOR_PREFIX + record)
      return view.creator?.(record) ?? null
    },
    mintsFor(key) {
      note(minterKey(key))
      note(VOTES_KEY)
      return view.mintsFor?.(key) ?? null
    },
    changedMembers() {
      note(VOTES_KEY)
      return view.changedMembers?.() ?? null
    },
  }
}

/** Runs a query on proven facts alone. Passes on what the application throws. */
export function rerunQuery(application: Queries, path: string, facts: ProvenFacts): Rerun {
  const lacks: Rerun[] = []
  const view = provenView(facts, (lack) => {
    lacks.push(lack)
    throw new Error('the query reads what is not proven')
  })
  try {
    // The copy reads `value`, which may be a getter that reads further.
    const outcome = { ...application.query(path, view) }
    // An application can catch the error, and go on with a guess.
    return lacks[0] ?? { kind: 'answered', outcome }
  } catch (error) {
    if (lacks[0] === undefined) throw error
    return lacks[0]
  }
}

function provenView({ entries, executed, owners }: ProvenFacts, stop: (lack: Rerun) => never): QueryView {
  const lacking = (what: string) => stop({ kind: 'needs-state', what })
  const entry = (key: string) => (entries.has(key) ? (entries.get(key) ?? null) : lacking(`the entry ${key}`))
  // The chain's own entries join the tree only under version 2 of the rules, so their absence proves nothing.
  const chainEntry = (key: string) => entries.get(key) ?? lacking(`the entry ${key}`)
  const votes = () => votesIn(chainEntry(VOTES_KEY), 0 as Height).votes
  return {
    get rules() {
      return lacking('the version of the ledger rules')
    },
    get: (key) => (key.startsWith(SYSTEM_PREFIX) ? null : entry(key)),
    listed: (...asked) => listedIn(entries, ...asked),
    creator: (record) => readCreator(record, chainEntry),
    mintsFor(key) {
      // Before version 2, a key without an entry has neither replaced a minter nor been replaced (LE13).
      if (entry(VOTES_KEY) === null && entry(minterKey(key)) === null) return owners.get(key) ?? null
      return votes().minters.get(key) ?? null
    },
    changedMembers: () => (entry(VOTES_KEY) === null ? null : (votes().changed ?? null)),
    executed: (id) => executed.get(id) ?? stop({ kind: 'needs-transaction', id }),
  }
}
