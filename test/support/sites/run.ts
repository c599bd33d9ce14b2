/** Runs one fault, as the first process of new namespaces: `run.ts FAULT FOLDER`. The last line is the outcome as JSON. */
import { FAULTS } from './faults.ts'
import { Namespaces } from './namespaces.ts'
import { SitesNetwork } from './network.ts'
import type { Way } from './places.ts'

const BETWEEN_ALL: readonly Way[] = ['xy', 'yx', 'xz', 'zx', 'yz', 'zy']
const DELAY_MS = 15

const [fault, folder] = process.argv.slice(2) as [string, string]
const wires = await Namespaces.open()
await wires.change(BETWEEN_ALL, { delayMs: DELAY_MS })
const network = await SitesNetwork.start(wires, folder)
await FAULTS[fault]!(network)
await wires.change(BETWEEN_ALL, { cut: false, bitsPerSecond: Number.POSITIVE_INFINITY })
const mendedAt = performance.now()
await Promise.all([network.whole(), network.writes('x', 'y')])
const wholeMs = Math.round(performance.now() - mendedAt)
console.log(JSON.stringify({ ...(await network.judge()), problems: network.problems, wholeMs }))
// The kernel then ends every other process of the run.
process.exit(0)
