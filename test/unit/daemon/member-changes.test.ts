import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws, NodeId } from '@baton/shared/base/ids'
import { Departures } from '@baton/shared/core/membership/departures'
import { newestSet } from '@baton/shared/formats/members/member-list'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { describe, expect, onTestFinished, test } from 'vitest'
import { DirectoryChanges } from '../../../node-runtime/src/daemon/membership/directory-changes.ts'
import { PeerChanges } from '../../../node-runtime/src/daemon/membership/peer-changes.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { C1, C2, C4, C5, ejection, FIFTH, FOUR, signedBy } from '../../support/samples/four-members.ts'
import { ProvenChanges } from '../../support/samples/proven-changes.ts'

const chain = new ProvenChanges(FOUR)
await chain.join(FIFTH)
await chain.next(ejection(C4))
const OF_NEWCOMER = await signedBy('owner c5', 'revocation', { cluster: C5 })

function folder(): string {
  const made = mkdtempSync(join(tmpdir(), 'baton-changes-'))
  onTestFinished(() => rmSync(made, { recursive: true, force: true }))
  return made
}

async function noticesWith(lines: readonly Jws[], dataFolder = folder()): Promise<NodeNotices> {
  const notices = new NodeNotices({ genesis: FOUR, dataFolder, onTaken: () => {} })
  await notices.take(lines)
  return notices
}

test('[MB42] a node stores each change once, also when two senders bring it at the same time, and has it after a restart', async () => {
  const dataFolder = folder()
  const notices = await noticesWith([], dataFolder)
  const taken = await Promise.all([notices.take([OF_NEWCOMER, ...chain.lines]), notices.take(chain.lines)])
  expect(taken[0].changes + taken[1].changes).toBe(4)
  const again = await noticesWith([], dataFolder)
  expect([again.changes(), again.all(), again.trust.members]).toEqual([chain.lines, [OF_NEWCOMER], chain.members])
})

describe('between peers', () => {
  const PEER = 'c1-a' as NodeId

  async function side(lines: readonly Jws[]) {
    const notices = await noticesWith(lines)
    const link = { node: PEER } as LinkedPeer
    const outbox: PeerMessage[] = []
    const changes: PeerChanges = new PeerChanges({
      notices,
      links: () => ({ open: () => [link] }),
      send: (_to, message) => outbox.push(message) > 0,
      take: async (taken) => void ((await notices.take(taken)).changes > 0 && changes.announce()),
      credentials: () => [],
    })
    changes.linkOpened(link)
    return { notices, outbox, changes }
  }

  /** Returns what was said, until both are silent. */
  async function talk(...sides: Awaited<ReturnType<typeof side>>[]): Promise<readonly string[]> {
    const said: string[] = []
    for (let at = 0; sides.some(({ outbox }) => outbox.length > 0); at = 1 - at) {
      for (const message of sides[at]!.outbox.splice(0)) {
        said.push(message.t === 'members' ? `${message.changes} with ${message.lines.length}` : message.t)
        if (message.t === 'members') await sides[1 - at]!.changes.onMessage(PEER, message)
      }
    }
    return said
  }

  test('[MB42] a peer that was away gets the proofs that it lacks, the notices that need them, and the grants again', async () => {
    const [ahead, away] = [await side([...chain.lines, OF_NEWCOMER]), await side([])]
    expect(await talk(ahead, away)).toEqual(['4 with 0', '0 with 0', '4 with 5', 'inform', '4 with 0'])
    expect([away.notices.changes(), away.notices.all()]).toEqual([chain.lines, [OF_NEWCOMER]])
  })

  test('[MB42] peers that agree send no proof, and a peer cannot ask for the same proofs twice', async () => {
    const [one, other] = [await side(chain.lines), await side(chain.lines)]
    expect(await talk(one, other)).toEqual(['4 with 0', '4 with 0'])
    for (const changes of [2, 2, 0]) await one.changes.onMessage(PEER, { t: 'members', changes, lines: [] })
    expect(one.outbox.filter(({ t }) => t === 'members')).toMatchObject([{ lines: chain.lines.slice(2) }])
  })
})

describe('with the control plane', () => {
  async function linked(own: readonly Jws[], there: Jws[]) {
    const notices = await noticesWith(own)
    const stage = { now: 0, isOld: false, isDown: false, requests: 0, obstacle: null as string | null }
    const directory = new DirectoryChanges({
      notices,
      client: {
        async notice(line) {
          stage.requests += 1
          if (stage.isDown) throw new BatonError('UNREACHABLE', 'no answer')
          if (stage.isOld) throw new BatonError('NOT_FOUND', 'no route POST /changes')
          return there.push(line) > 0
        },
        notices: async (after) => there.slice(after),
        close() {},
      },
      take: async (lines) => void (await notices.take(lines)),
      now: () => stage.now,
      note: (why) => {
        stage.obstacle = why
      },
    })
    directory.has(there.length)
    return { notices, directory, stage }
  }

  test('[MB42] a node fetches the changes that it lacks', async () => {
    const { notices } = await linked(chain.lines.slice(0, 1), [...chain.lines])
    await expect.poll(() => notices.changes()).toEqual(chain.lines)
  })

  test('[MB42, RG8] a node sends the changes that the directory lacks, and again when a restored one has lost them', async () => {
    const there = chain.lines.slice(0, 1)
    const { directory, stage } = await linked(chain.lines, there)
    for (const _ of [1, 2]) await directory.look()
    expect([there, stage.requests]).toEqual([chain.lines, 3])
    there.length = 0
    directory.has(0)
    await directory.look()
    expect(there).toEqual(chain.lines)
  })

  test('[MB42, DG4] a control plane that is back gets the changes at once', async () => {
    const there: Jws[] = []
    const { directory, stage } = await linked(chain.lines, there)
    stage.isDown = true
    for (; stage.now < 70_000; stage.now += 1_000) await directory.look()
    stage.isDown = false
    directory.has(0)
    await directory.look()
    expect([there, stage.obstacle]).toEqual([chain.lines, null])
  })

  test('[MB42, HI1] a control plane that refuses is asked less and less often, and the node says why', async () => {
    const there: Jws[] = []
    const { directory, stage } = await linked(chain.lines, there)
    stage.isOld = true
    for (; stage.now < 600_000; stage.now += 1_000) await directory.look()
    expect(stage).toMatchObject({ requests: 15, obstacle: 'no route POST /changes' })
    Object.assign(stage, { isOld: false, now: stage.now + 60_000 })
    await directory.look()
    expect([there, stage.obstacle]).toEqual([chain.lines, null])
  })
})

describe('a member that leaves', () => {
  const LAST = newestSet(chain.members).from - 1

  function watching(cluster = C1, book = new NoticeBook(FOUR)) {
    const stage = { tip: LAST - 1, now: 0 }
    const departures = new Departures({ cluster, trust: book.trust, tip: () => stage.tip, now: () => stage.now })
    book.follow(chain.members)
    departures.notice(stage.tip)
    const execute = () => departures.notice(++stage.tip)
    return { stage, departures, execute, linked: (other = C4) => departures.whyNoLinks(other) === null }
  }

  test('[MB43] keeps its links however long its last height and the next one take, and for five seconds more', () => {
    const { stage, execute, linked } = watching()
    stage.now = 3_600_000
    expect(linked()).toBe(true)
    execute()
    stage.now += 3_600_000
    expect(linked()).toBe(true)
    execute()
    stage.now += 4_999
    execute()
    expect(linked()).toBe(true)
    stage.now += 1
    expect([linked(), linked(C2)]).toEqual([false, true])
  })

  test('[MB43] offers its last block to each member until that one refuses it', () => {
    const { stage, departures, execute, linked } = watching(C4)
    execute()
    stage.now += 3_600_000
    departures.dismissedBy(C1)
    expect([linked(C1), linked(C2), departures.whyGone(C4)]).toEqual([false, true, expect.any(String)])
  })

  test('[MB43] gets no link from a node that starts later, and its own nodes link only with each other', () => {
    const book = new NoticeBook(FOUR)
    book.follow(chain.members)
    for (const [own, other] of [[C1, C4] as const, [C4, C1] as const]) {
      const { stage, linked } = watching(own, book)
      stage.tip = LAST + 9
      expect([linked(other), linked(own)]).toEqual([false, true])
    }
  })
})
