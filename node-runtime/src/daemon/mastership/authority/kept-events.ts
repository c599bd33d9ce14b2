/** RG11: keeps a copy of the cluster's event log, and gives it back to a registry that has lost it. The file only grows, with one page on each line. */

import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import { parseJson } from '@baton/shared/base/json-text'
import { brokenLink, CHAIN_START } from '@baton/shared/core/mastership/registry/event-chain'
import { verifyBound } from '@baton/shared/trust/binding'
import type { ControlLink, ControlLinkHandler } from '@baton/shared/wire/control-link'
import { eventPageSchema } from '@baton/shared/wire/control-schemas'
import type { Node } from '../../node.ts'

const FILE = 'events.jsonl'
const NOTHING = { seq: 0, hash: CHAIN_START }
/** Most events come with a change of the registry. After a restore, the authority waits before it gives any. */
const ASKS = { everyMs: 2_000, afterChangeMs: 20_000, idleMs: 300_000 }

/** A page in the file: its bytes, and its last event. */
interface Place {
  readonly start: number
  readonly length: number
  readonly seq: number
  readonly hash: Hash
}

export function keepEvents(
  { config, state, clock, job, log, notices }: Node,
  control: Pick<ControlLink, 'send' | 'connected'>,
  mayAsk: () => boolean,
): NonNullable<ControlLinkHandler['onEvents']> {
  const file = join(config.dataFolder, FILE)
  let places: Place[] | undefined
  let [seen, changedAt, askedAt] = [state().election.view, 0, 0]
  let checkedWith: unknown
  let turn = Promise.resolve()
  function inTurn(work: (handle: FileHandle, places: Place[]) => Promise<unknown>): Promise<void> {
    turn = turn.then(async () => {
      try {
        await using handle = await open(file, 'a+', 0o600)
        places ??= await placesIn(handle)
        askedAt = clock.now()
        await work(handle, places)
      } catch (error) {
        places = undefined
        askedAt = clock.now() + ASKS.idleMs
        log.warn({ event: 'events-not-kept' }, `${file}: ${error}`)
      }
    })
    return turn
  }
  async function ask(handle: FileHandle, places: Place[]): Promise<void> {
    const { trust } = notices
    // No registry takes back what a retired key has signed, so the whole log is fetched again.
    const first =
      trust.authorityKeys === checkedWith || places[0] === undefined ? null : await pageAt(handle, places[0])
    if (first !== null && !(await verifyBound(trust, 'eventHead', first.head, trust.authorityKeys)).ok)
      places.length = 0
    checkedWith = trust.authorityKeys
    const { seq, hash } = places.at(-1) ?? NOTHING
    control.send({ t: 'getEvents', seq, hash })
  }
  job({ everyMs: ASKS.everyMs }, async () => {
    const { view } = state().election
    if (view?.version !== seen?.version || !control.connected) [seen, changedAt] = [view, clock.now()]
    const pauseMs = clock.now() - changedAt < ASKS.afterChangeMs ? ASKS.everyMs / 2 : ASKS.idleMs
    if (clock.now() - askedAt >= pauseMs && control.connected && mayAsk()) await inTurn(ask)
    return undefined
  })
  return (frame) =>
    void inTurn(async (handle, places) => {
      if (frame.t === 'events') {
        const [line, { size }] = [Buffer.from(JSON.stringify(frame.page)), await handle.stat()]
        // The line before may be torn.
        await handle.appendFile(Buffer.concat([Buffer.from('\n'), line]))
        await handle.datasync()
        if (enter(places, line, size + 1)) await ask(handle, places)
        return
      }
      changedAt = clock.now()
      const place = places.find(({ seq }) => seq >= frame.seq)
      if (place !== undefined) control.send({ t: 'events', page: await pageAt(handle, place) })
    })
}

async function pageAt(handle: FileHandle, { start, length }: Place) {
  const { buffer } = await handle.read(Buffer.alloc(length), 0, length, start)
  return eventPageSchema.parse(JSON.parse(buffer.toString()))
}

async function placesIn(handle: FileHandle): Promise<Place[]> {
  const places: Place[] = []
  let start = 0
  for await (const line of handle.readLines({ start, autoClose: false, encoding: 'latin1' })) {
    enter(places, Buffer.from(line, 'latin1'), start)
    start += line.length + 1
  }
  return places
}

/** A page replaces those from its first number on. A damaged one ends the copy, and the authority then gives the rest again. */
function enter(places: Place[], line: Buffer, start: number): boolean {
  const page = parseJson(eventPageSchema, line.toString(), 'STORAGE_DAMAGED', 'a page')
  if (!page.ok) return false
  const { events } = page.value
  const before = places.findLastIndex(({ seq }) => seq < events[0]!.seq)
  if (brokenLink(sha256, events, places[before] ?? NOTHING) !== null) return false
  const { seq, hash } = events.at(-1)!
  places.splice(before + 1, Infinity, { start, length: line.length, seq, hash })
  return true
}
