import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { Attendance } from '@baton/shared/formats/peer-messages'
import { expect, onTestFinished, test } from 'vitest'
import { shareOfVotes } from '../../../../node-runtime/src/api/availability.ts'
import { History, noHistory, RUNS_KEPT } from '../../../../node-runtime/src/daemon/status/availability/history.ts'
import { readHistory, writeHistory } from '../../../../node-runtime/src/daemon/status/availability/history-file.ts'
import {
  chainCell,
  joinCells,
  memberCell,
} from '../../../../node-runtime/src/operator/console/page/availability/states.ts'
import { voteShareLines } from '../../../../node-runtime/src/operator/status/network-lines.ts'

const NOON = Date.UTC(2026, 5, 1, 12)
const names = (text: string) => text.split(' ').filter((name) => name !== '') as ClusterId[]

/** A node whose master tells it something every second. */
class Node {
  history: History
  now = NOON
  height = 0
  voters = names('c1 c2 c3 c4')

  constructor(stored = noHistory()) {
    this.history = new History(stored, () => 10_000)
    this.#told({})
  }

  /** With one block of two transactions in each second, which takes 40 ms. */
  runs(seconds: number, missing = ''): void {
    for (let second = 0; second < seconds; second++) {
      this.now += 1_000
      this.fetches(this.now - 40)
      this.#told({ runs: [{ from: this.height, to: this.height, complete: true, missing: names(missing) }] })
    }
  }

  waits(seconds: number, chain: Attendance['chain'], absent = ''): void {
    for (let second = 0; second < seconds; second++) {
      this.now += 1_000
      this.#told({ chain, absent: names(absent) })
    }
  }

  fetches(time: number): void {
    this.history.executed({ height: ++this.height, time, transactions: 2, voters: this.voters }, this.now)
  }

  #told(said: Partial<Attendance>): void {
    this.history.told(
      { t: 'attendance', runs: [], chain: 'moves', absent: [], ...said },
      this.voters,
      this.height,
      this.now,
    )
    this.history.tick(this.now)
  }

  get hour() {
    return this.history.view('hour', this.now)
  }

  /** The whole minutes since noon. */
  get minutes() {
    return this.hour.slots.filter(({ from }) => from >= NOON && from + 60_000 <= this.now)
  }

  states(cluster?: string): string {
    return this.minutes.map((slot) => (cluster ? memberCell(slot, cluster) : chainCell(slot)).state).join(' ')
  }
}

test('[AV2] votes, outages, transactions and latency are counted in the minute and in the day', () => {
  const node = new Node()
  node.runs(70)
  node.runs(30, 'c4')
  node.runs(30)
  node.runs(1, 'c3')
  for (let ms = 1; ms <= 1_000; ms++) node.history.clientWaited(ms)
  node.runs(49)
  expect([node.states('c1'), node.states('c3'), node.states('c4')]).toEqual([
    'good good good',
    'good good missed',
    'good outage good',
  ])
  expect(node.minutes[2]).toMatchObject({
    blocks: 60,
    transactions: 120,
    blockLatency: { median: 40, p99: 40, longest: 40 },
    clientLatency: { median: 512, p99: 1_000, longest: 1_000 },
  })
  const { knownMs, members } = node.history.lastDay(node.now)
  expect(knownMs).toBe(180_000)
  expect(members[3]).toEqual({ cluster: 'c4', voted: 150, missed: 30, outageMs: 30_000, switches: 0 })
  expect(node.hour.members).toEqual(members)
})

test('[AV3, AV5] time without a word of the master is unknown, also when its blocks are fetched later', () => {
  const node = new Node()
  node.runs(90)
  node.now += 60_000
  node.waits(40, 'unseen')
  for (let at = 91; at < 190; at++) node.fetches(NOON + at * 1_000)
  node.runs(110)
  expect(node.states('c2')).toBe('good partly unknown partly good')
  expect(node.minutes[2]).toMatchObject({ knownMs: 0, unknownMs: 60_000, transactions: 120, blockLatency: null })
  expect(node.hour.members[1]).toMatchObject({ voted: 200, missed: 0 })
  expect(joinCells(node.hour.slots.map(chainCell))[0]).toMatchObject({ state: 'unknown', to: NOON })
})

test('[AV3] a stall is an outage of the absent members, and is counted once', () => {
  const node = new Node()
  node.runs(60)
  node.waits(60, 'stalled', 'c3 c4 observer')
  // It was proposed when the stall began.
  node.fetches(NOON + 60_010)
  node.runs(60, 'c4')
  expect([node.states(), node.states('c1'), node.states('c3')]).toEqual([
    'good outage good',
    'good good good',
    'good outage good',
  ])
  expect(node.hour.members.map(({ outageMs }) => Math.round(outageMs / 1_000))).toEqual([0, 0, 60, 120])
})

test('[AV3] a stall counts from the time when its block was due, as far as that time is known', () => {
  const stalledMs = (before: (node: Node) => void) => {
    const node = new Node()
    node.runs(10)
    before(node)
    node.waits(10, 'stalled', 'c4')
    const [minute] = node.hour.slots.slice(-1)
    expect(minute!.members[3]!.outageMs).toBe(minute!.stalledMs)
    return minute!.stalledMs
  }
  expect(stalledMs((node) => node.waits(4, 'moves'))).toBe(14_000)
  // An idle chain is not late before its heartbeat block is due.
  expect(stalledMs((node) => node.waits(14, 'moves'))).toBe(14_000)
  expect(stalledMs((node) => node.waits(14, 'unseen'))).toBe(9_000)
})

test('[AV3] a stall becomes unknown when its blocks show that only this cluster was cut off', () => {
  const node = new Node()
  node.runs(60)
  node.waits(120, 'stalled', 'c3 c4')
  for (let at = 0; at < 120; at += 10) node.fetches(NOON + 50_000 + at * 1_000)
  node.runs(60)
  expect([node.states(), node.states('c3')]).toEqual(['good unknown unknown good', 'good unknown unknown good'])
})

test('[AV1, AV5] a member has no bar before its first vote and after its last', () => {
  const node = new Node()
  node.runs(60, 'c5')
  node.voters = names('c1 c2 c3 c5')
  node.runs(60, 'c4')
  expect([node.states('c4'), node.states('c5')]).toEqual(['good none', 'none good'])
  expect(node.hour.members.map(({ missed }) => missed)).toEqual([0, 0, 0, 0, 0])
})

test('[AV2] another master is a switch at the date of its grant, and the first one is none', () => {
  const node = new Node()
  node.runs(180)
  for (const master of ['c2-n1', 'c2-n1', 'c2-n2', 'c2-n2']) {
    node.history.masterIs('c2' as ClusterId, master as NodeId, () => NOON + 70_000, node.now)
  }
  expect(node.minutes.map((slot) => memberCell(slot, 'c2').switches)).toEqual([0, 1, 0])
})

function newFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-availability-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return join(folder, 'history')
}

test('[AV4] the record outlasts the process, and blocks that are executed again count once', async () => {
  const [node, file] = [new Node(), newFile()]
  expect(readHistory(file, 'genesis')).toBeNull()
  node.runs(60, 'c4')
  await writeHistory(file, 'genesis', node.history.stored)
  const again = new History(readHistory(file, 'genesis')!, () => 10_000)
  const later = node.now + 120_000
  again.executed({ height: 60, time: node.now - 40, transactions: 2, voters: node.voters }, later)
  again.tick(later, true)
  expect(again.view('hour', later)).toEqual(node.history.view('hour', later))
  expect(again.runAt(60)?.missing).toEqual(['c4'])

  expect(() => readHistory(file, 'other')).toThrow('another network')
  const bytes = readFileSync(file)
  writeFileSync(file, bytes.with(bytes.length >> 1, bytes[bytes.length >> 1]! ^ 1))
  expect(() => readHistory(file, 'genesis')).toThrow()
})

test('[AV4] the record stays bounded over days with a member that comes and goes, and a wrong clock erases next to nothing', async () => {
  const [node, file] = [new Node(), newFile()]
  for (let round = 0; round < 3_000; round++) {
    node.runs(1, 'c4')
    node.runs(1)
    node.now += 55_000
  }
  const { hour, day, runs } = node.history.stored
  expect([hour.size, day.size, runs.length]).toEqual([60, 96, RUNS_KEPT])
  await writeHistory(file, 'genesis', node.history.stored)
  expect(statSync(file).size).toBeLessThan(20_000)

  const { now } = node
  const before = node.history.lastDay(now).knownMs
  for (const wrong of [1_000_000_000, now + 1e10]) {
    node.now = wrong
    node.runs(5)
  }
  expect([hour.size, day.size]).toEqual([60, 96])
  expect(node.history.lastDay(now).knownMs).toBeGreaterThan(before * 0.95)
})

test('[AV5] `baton status` takes the node that has seen most, and never rounds up to 100%', () => {
  expect(shareOfVotes({ voted: 999_999, missed: 1 })).toBe('99.99%')
  const [long, short] = [new Node(), new Node()]
  long.runs(90)
  long.runs(30, 'c2')
  short.runs(30)
  const status = (node: string, of: Node) => ({ node, lastDay: of.history.lastDay(of.now) }) as never
  expect(voteShareLines([status('c2-n1', short), status('c1-n2', long)])).toEqual([
    'Votes in the last day, of which c1-n2 has seen 120 s: c1 100%, c2 75% (out for 30 s), c3 100%, c4 100%.',
  ])
  expect(voteShareLines([status('new', new Node())])).toEqual([])
})
