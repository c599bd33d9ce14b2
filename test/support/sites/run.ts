/** Runs one fault, as the first process of new namespaces: `run.ts FAULT FOLDER`. The last line is the outcome as JSON. */
import { FAULTS } from './faults.ts'
import { FIREWALL_FAULTS } from './firewall-faults.ts'
import { Namespaces } from './namespaces.ts'
import { SitesNetwork } from './network.ts'
import { PLACES, type Way } from './places.ts'

const SITES = PLACES.filter((place) => place !== 'o')
const BETWEEN_ALL = SITES.flatMap((from) => SITES.filter((to) => to !== from).map((to): Way => `${from}${to}`))
const DELAY_MS = 15

const [fault, folder] = process.argv.slice(2) as [string, string]
const wires = await Namespaces.open()
await wires.change(BETWEEN_ALL, { delayMs: DELAY_MS })
const { layout, run } = FIREWALL_FAULTS[fault] ?? { layout: {}, run: FAULTS[fault]! }
await wires.change(
  BETWEEN_ALL.filter((way) => /[vw]$/.test(way)),
  { closed: true },
)
const network = await SitesNetwork.start(wires, folder, layout)
await run(network)
await wires.change(BETWEEN_ALL, { cut: false, bitsPerSecond: Number.POSITIVE_INFINITY })
const mendedAt = performance.now()
await Promise.all([network.whole(), network.writes('x', 'y')])
const wholeMs = Math.round(performance.now() - mendedAt)
console.log(JSON.stringify({ ...(await network.judge()), problems: network.problems, wholeMs }))
// The kernel then ends every other process of the run.
process.exit(0)
