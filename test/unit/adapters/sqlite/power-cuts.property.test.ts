/**
 * Cuts the power at random points of two processes that write the same folder one after the other, each with its flush thread. Of what was not synced,
 * each sector has then reached the disk or not. The first process is killed, or meets a fault.
 */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { Random } from '../../../support/world/random.ts'
import { chainIn, logIn, randomSteps, stepIn } from './random-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'
import { type Call, TracedDisk, traceCalls } from './traced-disk.ts'

const PROGRAM = join(import.meta.dirname, 'stepping-process.ts')
const STEPS = { first: 200, all: 260 }
const CUTS = times(150, 60)

/** SQLite calls fsync, and the redo files get fdatasync. A start makes fewer than 20 calls of the first, so the flush thread gets the fault. */
const FAULTS: Record<string, (random: Random) => string | null> = {
  'a kill': () => null,
  'slow flushes': () => 'fsync:delay_enter=20ms:when=2+',
  'a failed sync of a flush': (random) => `fsync:error=EIO:when=${20 + random.integer(10)}`,
  'a failed sync of a redo file': (random) => `fdatasync:error=EIO:when=${10 + random.integer(20)}`,
  'a disk that is full for a flush': (random) => `pwrite64:error=ENOSPC:when=${150 + random.integer(200)}`,
}

const RUNS = Object.keys(FAULTS).flatMap((fault, at) =>
  Array.from({ length: times(4, 1) }, (_, run) => [fault, seedOr(1) + 10 * run + at] as const),
)

const isSaid = ({ file, result }: Call) => file === 'stdout' && result === null

test.each(RUNS)(
  '[GU1] after %s, a power cut at any point leaves a state that the store has had, with all that it has acknowledged (seed %i)',
  { timeout: 240_000 },
  (fault, seed) => {
    const [random, steps, scratch] = [new Random(seed), randomSteps(seed, STEPS.all), temporaryFolder()]
    const injected = FAULTS[fault]!(random)
    const run = (last: number, end: string, inject: string | null) => {
      const command = [process.execPath, PROGRAM, join(scratch, 'data'), String(seed), String(last), end]
      return traceCalls(command, join(scratch, 'trace'), inject)
    }
    const isFailure = injected?.includes('error') === true
    const [first, second] = [
      run(STEPS.first, injected === null ? 'kill' : 'close', injected),
      run(STEPS.all, 'close', null),
    ]
    const lastLine = (calls: readonly Call[]) => calls.findLast(isSaid)!.bytes.toString().trim()
    expect(lastLine(first)).toMatch(isFailure ? /^STORAGE_(FAILED|FULL)$/ : /^(ack|closing)/)
    expect(lastLine(second)).toBe('closing')

    const calls = [...first, ...second]
    // The most is at stake when a sync is about to end, and when a commit has just been acknowledged.
    const isPoint = (call: Call) => isSaid(call) || (call.name.endsWith('sync') && call.result !== null)
    const part = CUTS / calls.filter(isPoint).length
    const disk = new TracedDisk()
    let acknowledged = 0
    function cut(): void {
      const folder = join(scratch, 'after')
      disk.cutInto(folder, () => {
        const arrives = random.pick([0, 0, 0.5, 0.9, 1])
        return () => random.chance(arrives)
      })
      const store = openSqliteStore({ folder })
      const [step, chain, log] = [stepIn(store), chainIn(store), logIn(store)]
      store.close()
      expect(step).toBeGreaterThanOrEqual(acknowledged)
      expect({ chain, log }).toEqual({ chain: steps[step]!.chain, log: steps[step]!.log })
    }
    for (const call of calls) {
      if (isSaid(call)) acknowledged = Number(/^ack (\d+)/.exec(call.bytes.toString())?.[1] ?? acknowledged)
      if (isPoint(call) && random.chance(part)) cut()
      if (call.file !== 'stdout') disk.take(call)
    }
    expect(acknowledged).toBe(STEPS.all)
    cut()
  },
)
