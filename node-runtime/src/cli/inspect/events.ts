/** `baton events`: prints the event log of a cluster, or the part of it that an operator looks for. */

import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import { EVENT_KINDS } from '@baton/shared/wire/event-kinds'
import { apiCredentials, arbiterTrust } from '../../client/api-credentials.ts'
import type { AuthorityClient, ToldEvent } from '../../client/authority-client.ts'
import { endWithOutput, printJson, printLines } from '../../platform/program/command-io.ts'
import { nearest } from '../../setup/config/nearest.ts'
import { connected } from '../operator-connection.ts'
import type { Options } from './commands.ts'

const WAIT_SECONDS = 20

/** Oldest event first. `--follow` runs until it is interrupted. @throws BatonError BAD_REQUEST for an unknown kind */
export async function events(cluster: string, options: Options['events']): Promise<void> {
  const { follow, after = 0, kind: kinds, last } = options
  checkKinds(kinds ?? [])
  const isWanted = ({ event }: ToldEvent) => kinds === undefined || kinds.includes(event.event)
  endWithOutput()
  const shown = connected({ cluster }, options, async ({ client, url }) => {
    if (arbiterTrust(url, apiCredentials()).isNode) throw new BatonError('NOT_FOUND', `${url} is a node`)
    let seen = after
    if (last !== undefined) {
      const newest = await newestEvents(client, cluster, { last, after, isWanted })
      for (const event of newest.events) show(event, options)
      if (follow !== true) return
      seen = newest.seen
    }
    for (let wait = 0; ;) {
      const page = await client.events(cluster, seen, wait)
      for (const event of page.filter(isWanted)) show(event, options)
      seen = page.at(-1)?.seq ?? seen
      if (page.length > 0) continue
      if (follow !== true) return
      wait = WAIT_SECONDS
    }
  })
  await shown.catch((error: unknown) => {
    if (!(error instanceof BatonError) || error.code !== 'NOT_FOUND') throw error
    throw new BatonError('NOT_FOUND', 'a node has no event log', {
      remedy:
        'give the address of the control plane, which has the log of every cluster; a node writes events to its own log',
      cause: error,
    })
  })
}

function checkKinds(kinds: readonly string[]): void {
  const known: readonly string[] = EVENT_KINDS
  const unknown = kinds.find((kind) => !known.includes(kind))
  if (unknown === undefined) return
  const parts = unknown.split('-').filter((part) => part.length > 3)
  const near = new Set([nearest(unknown, known), ...known.filter((kind) => parts.some((part) => kind.includes(part)))])
  const matches = [...near].filter((kind) => kind !== undefined)
  throw new BatonError('BAD_REQUEST', `--kind: there are no events of the kind "${unknown}"`, {
    remedy: matches.length > 0 ? `use ${matches.join(' or ')}` : `choose from: ${[...known].sort().join(', ')}`,
  })
}

interface Newest {
  /** Oldest first. */
  readonly events: readonly ToldEvent[]
  /** The number of the last event in the log. */
  readonly seen: number
}

/** Reads the log backwards until it has enough events. */
async function newestEvents(
  client: AuthorityClient,
  cluster: string,
  { last, after, isWanted }: { last: number; after: number; isWanted: (event: ToldEvent) => boolean },
): Promise<Newest> {
  let found: readonly ToldEvent[] = []
  let seen: number | null = null
  for (let before: number | null = Number.MAX_SAFE_INTEGER; before !== null;) {
    const page = await client.eventsBefore(cluster, before)
    seen ??= Math.max(after, page.events.at(-1)?.seq ?? 0)
    found = [...page.events.filter((event) => event.seq > after && isWanted(event)), ...found]
    const enough = found.length >= last || (page.events[0]?.seq ?? 0) <= after
    before = enough ? null : page.previous
  }
  return { events: newestOf(found, last), seen: seen ?? after }
}

function newestOf(events: readonly ToldEvent[], count: number): readonly ToldEvent[] {
  return events.slice(Math.max(0, events.length - count))
}

function show(told: ToldEvent, { json }: Options['events']): void {
  if (json === true) {
    printJson(told)
    return
  }
  const { seq, at, event } = told
  const code = event.code === null ? '' : ` [${event.code}]`
  printLines(`${seq}  ${isoDate(at)}  ${event.event}${code}  ${event.who}: ${event.why}`)
}
