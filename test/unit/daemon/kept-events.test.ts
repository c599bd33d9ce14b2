import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { UnixMs } from '@baton/shared/base/ids'
import { CHAIN_START, chainEvent, type EventPage } from '@baton/shared/core/mastership/registry/event-chain'
import { expect, test } from 'vitest'
import { keepEvents } from '../../../node-runtime/src/daemon/mastership/authority/kept-events.ts'
import { OPAQUE_JWS } from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

function pageAfter(before: EventPage | null, event: string): EventPage {
  const { seq = 0, hash = CHAIN_START } = before?.events.at(-1) ?? {}
  return { events: [chainEvent(sha256, { seq, hash }, 0 as UnixMs, event)], head: OPAQUE_JWS }
}

/** A new process in this folder. Resolves with its answer to a frame. */
function keeper(dataFolder: string) {
  let answer = (_: unknown) => {}
  const node = testNode({ config: { dataFolder }, state: () => ({ election: { view: null } }) })
  const hear = keepEvents(node, { connected: true, send: (sent: unknown) => answer(sent) } as never)
  return (frame: Parameters<typeof hear>[0]) =>
    new Promise((resolve) => {
      answer = resolve
      hear(frame)
    })
}

test('[RG11] a node gives back the pages that it has kept; a later page replaces one, and a torn line costs no other', async () => {
  const folder = temporaryFolder()
  const first = pageAfter(null, 'first')
  const [replaced, second] = [pageAfter(first, 'replaced'), pageAfter(first, 'second')]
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
