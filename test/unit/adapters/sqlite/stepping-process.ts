/**
 * A process that continues the steps of `random-writes.ts` with a flush thread and tiny segments. After each step, the store and a reader of its folder
 * must have what they should. Prints `ack STEP` when a step is durable, and at last `closing` or the code of an error.
 * Arguments: the folder, the seed, the last step, and `close` or `kill`.
 */
import { strictEqual } from 'node:assert'
import { writeSync } from 'node:fs'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { openReadOnlyChain } from '../../../../node-runtime/src/daemon/store/read-only-chain.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { Random } from '../../../support/world/random.ts'
import { chainIn, logIn, randomSteps, stepIn } from './random-writes.ts'

const [folder, seed, last, end] = process.argv.slice(2) as [string, string, string, 'close' | 'kill']
const steps = randomSteps(Number(seed), Number(last))
const random = new Random(Number(seed) + Number(last))
const say = (line: string) => writeSync(1, `${line}\n`)

async function run(): Promise<void> {
  using opened = new DisposableStack()
  const store = openSqliteStore({ folder, hasThread: true, segmentBytes: 8_000, journalBytes: 100_000 })
  opened.defer(() => store.close())
  const reader = opened.use(openReadOnlyChain(folder))
  say(`ack ${stepIn(store)}`)
  let shown = 0
  for (let step = stepIn(store) + 1; step < steps.length; step++) {
    store.apply(steps[step]!.writes)
    const act = random.pick(['none', 'show', 'show', 'commit', 'background', 'background'] as const)
    if (act === 'show') store.commitWithoutSync()
    if (act === 'commit') store.commit()
    if (act === 'background') await store.commitInBackground()
    if (act === 'commit' || act === 'background') say(`ack ${step}`)
    if (random.chance(0.05)) store.flush()
    strictEqual(`${chainIn(store)} ${logIn(store)}`, `${steps[step]!.chain} ${steps[step]!.log}`)
    if (act !== 'none' && random.chance(0.2)) {
      reader.catchUp()
      shown = step
    }
    strictEqual(stepIn(reader) >= shown, true)
    shown = stepIn(reader)
    strictEqual(chainIn(reader), steps[shown]!.chain)
    if (random.chance(0.7)) await nextIteration()
  }
  if (end === 'kill') process.kill(process.pid, 'SIGKILL')
  reader.close()
  store.commit()
  say(`ack ${last}`)
  say('closing')
}

await run().catch((error: unknown) => {
  if (!(error instanceof BatonError)) throw error
  say(error.code)
})
