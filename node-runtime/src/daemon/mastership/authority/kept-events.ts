/** RG11: keeps a copy of the cluster's event log, and gives it back to a registry that has lost it. The file only grows, with one page on each line. */

import { appendFile, open } from 'node:fs/promises'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { parseJson } from '@baton/shared/base/json-text'
import { brokenLink, CHAIN_START, type EventPage } from '@baton/shared/core/mastership/registry/event-chain'
import type { ControlLink, ControlLinkHandler } from '@baton/shared/wire/control-link'
import { eventPageSchema } from '@baton/shared/wire/control-schemas'
import type { Node } from '../../node.ts'

const FILE = 'events.jsonl'
/** Most events come with a change of the registry. After a restore, the authority waits before it gives any. */
const ASKS = { everyMs: 2_000, afterChangeMs: 20_000, idleMs: 300_000 }

export function keepEvents(
  { config, state, clock, job, log }: Node,
  control: Pick<ControlLink, 'send' | 'connected'>,
): NonNullable<ControlLinkHandler['onEvents']> {
  const file = join(config.dataFolder, FILE)
  let last: ReturnType<typeof endOf> | undefined
  /** Only while the authority asks for them. */
  let pages: readonly EventPage[] | undefined
  let [seen, changedAt, askedAt] = [state().election.view, 0, 0]
  let turn = Promise.resolve()
  const inTurn = (work: () => Promise<unknown>) => {
    turn = turn
      .then(work)
      .then(undefined, (error) => log.warn({ event: 'events-not-kept' }, `${file}: ${error}`)) as Promise<void>
    return turn
  }
  const ask = async () => {
    last ??= endOf(await readPages(file))
    askedAt = clock.now()
    control.send({ t: 'getEvents', seq: last.seq, hash: last.hash })
  }
  job({ everyMs: ASKS.everyMs }, async () => {
    const { view } = state().election
    if (view?.version !== seen?.version || !control.connected) [seen, changedAt] = [view, clock.now()]
    const isDue = clock.now() - changedAt < ASKS.afterChangeMs || clock.now() - askedAt >= ASKS.idleMs
    // Only an authority that signs a record knows these frames. A frozen one signs none.
    if (isDue && control.connected && view?.record !== undefined && pages === undefined) await inTurn(ask)
    if (clock.now() - askedAt >= ASKS.everyMs) pages = undefined
    return undefined
  })
  return (frame) =>
    void inTurn(async () => {
      changedAt = askedAt = clock.now()
      if (frame.t === 'events') {
        // The line before may be torn.
        await appendFile(file, `\n${JSON.stringify(frame.page)}`, { mode: 0o600, flush: true })
        last = endOf([frame.page])
        return ask()
      }
      pages ??= await readPages(file)
      last = endOf(pages)
      const page = pages.find(({ events }) => events.at(-1)!.seq >= frame.seq)
      if (page !== undefined) control.send({ t: 'events', page })
    })
}

/** A page replaces those from its first number on. A damaged one ends the copy, and the authority then gives the rest again. */
async function readPages(file: string): Promise<readonly EventPage[]> {
  const pages: EventPage[] = []
  await using handle = await open(file, 'a+', 0o600)
  for await (const line of handle.readLines({ start: 0, autoClose: false })) {
    const page = parseJson(eventPageSchema, line, 'STORAGE_DAMAGED', 'a page')
    if (!page.ok) continue
    const { events } = page.value
    const before = pages.findLastIndex((one) => one.events.at(-1)!.seq < events[0]!.seq)
    if (brokenLink(sha256, events, endOf(pages.slice(Math.max(0, before), before + 1))) === null)
      pages.splice(before + 1, Infinity, page.value)
  }
  return pages
}

function endOf(pages: readonly EventPage[]) {
  const { seq = 0, hash = CHAIN_START } = pages.at(-1)?.events.at(-1) ?? {}
  return { seq, hash }
}
