import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { UnixMs } from '@baton/shared/base/ids'
import { CHAIN_START, chainEvent, type EventPage } from '@baton/shared/core/mastership/registry/event-chain'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { keepEvents } from '../../../node-runtime/src/daemon/mastership/authority/kept-events.ts'
import { OF_FIVE } from '../../support/samples/arbiter-nodes.ts'
import { AUTHORITY, OUTSIDER, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

async function pageAfter(before: EventPage | null, event: string, { privateKey } = AUTHORITY): Promise<EventPage> {
  const last = chainEvent(sha256, before?.events.at(-1) ?? { seq: 0, hash: CHAIN_START }, 0 as UnixMs, event)
  return {
    events: [last],
    head: await signStatement('eventHead', { ...PAYLOADS.eventHead, hash: last.hash }, privateKey),
  }
}

/** A new process in this folder. Resolves with its answer to a frame. */
function keeper(dataFolder: string) {
  let answer = (_: unknown) => {}
  const node = testNode({
    config: { dataFolder },
    notices: { trust: OF_FIVE },
    state: () => ({ election: { view: null } }),
  })
  const hear = keepEvents(node, { connected: true, send: (sent: unknown) => answer(sent) } as never, () => true)
  return (frame: Parameters<typeof hear>[0]) =>
    new Promise((resolve) => {
      answer = resolve
      hear(frame)
    })
}

test('[RG11] a node gives back the pages that it has kept; a later page replaces one, and a torn line costs no other', async () => {
  const folder = temporaryFolder()
  const first = await pageAfter(null, 'first')
  const [replaced, second] = [await pageAfter(first, 'replaced'), await pageAfter(first, 'second')]
  const ask = keeper(folder)
  for (const page of [first, replaced, second]) {
    const { seq, hash } = page.events[0]!
    expect(await ask({ t: 'events', page })).toEqual({ t: 'getEvents', seq, hash })
    appendFileSync(join(folder, 'events.jsonl'), '\n{"events":[{"se')
  }
  const restarted = keeper(folder)
  for (const [at, page] of [first, second].entries())
    expect(await restarted({ t: 'wantEvents', seq: at + 1 })).toEqual({ t: 'events', page })
})

test('[RG11] a node fetches the whole log again if the key of its pages is not the authority’s any more', async () => {
  const page = await pageAfter(null, 'first', OUTSIDER)
  expect(await keeper(temporaryFolder())({ t: 'events', page })).toEqual({ t: 'getEvents', seq: 0, hash: CHAIN_START })
})
