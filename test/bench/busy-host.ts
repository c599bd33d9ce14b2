/**
 * A long steady load while another program uses every core of the host: the simulator, which prints its results. No
 * node is harmed, so no cluster may change its master.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { SteadyLoad } from '../support/e2e/load.ts'
import { E2eNetwork } from '../support/e2e/network.ts'

export interface BusyHostFigures {
  readonly minutes: number
  readonly switches: number
  readonly acknowledged: number
  readonly failures: number
}

const LOAD_PER_SECOND = 100
const SIMULATOR = join(import.meta.dirname, '../sim/main.ts')

export async function measureBusyHost(minutes: number): Promise<BusyHostFigures> {
  const network = await E2eNetwork.start({ clusters: [3, 3, 3, 3], preset: 'metro' })
  let other: ChildProcess | null = null
  try {
    await network.whole()
    const before = await epochs(network)
    const load = await SteadyLoad.start(network, { perSecond: LOAD_PER_SECOND })
    other = spawn(process.execPath, [SIMULATOR, '--restoring', '--hours', String(minutes / 60), '--no-corpus'], {
      stdio: ['ignore', 'inherit', 'inherit'],
    })
    await once(other, 'exit')
    await load.stop()
    await network.whole()
    const { acknowledged, failures } = load
    const switches = (await epochs(network)) - before
    return { minutes, switches, acknowledged: acknowledged.length, failures: failures.length }
  } finally {
    other?.kill()
    await network.stop()
  }
}

/** The sum of all epochs. It grows by one with each switch. */
async function epochs(network: E2eNetwork): Promise<number> {
  return Object.values(await network.epochs()).reduce((sum, epoch) => sum + epoch, 0)
}
