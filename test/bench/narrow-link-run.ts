/** One burst, as the first process of new namespaces: `narrow-link-run.ts MEGABITS FOLDER`. The last line has the figures as JSON. */
import { BETWEEN_SITES, BURST } from '../support/sites/faults.ts'
import { Namespaces } from '../support/sites/namespaces.ts'
import { SitesNetwork } from '../support/sites/network.ts'
import type { NarrowLinkFigures } from './narrow-link.ts'
import { round } from './statistics.ts'

const [megabits, folder] = [Number(process.argv[2]), process.argv[3]!]
const wires = await Namespaces.open()
await wires.change(BETWEEN_SITES, { delayMs: 15 })
const network = await SitesNetwork.start(wires, folder, {})
const epochSum = async () => (await network.epochs()).reduce((sum, epoch) => sum + epoch)
const [epochsBefore, bytesBefore] = [await epochSum(), await wires.bytes(BETWEEN_SITES)]
await wires.change(BETWEEN_SITES, { bitsPerSecond: megabits * 1e6 })

const waits: Promise<number>[] = []
const small = setInterval(() => waits.push(secondsOf(network.write('x', 'small'))), 500)
const burst = await Promise.all(network.writeBurst(BURST.records, BURST.bytes).map(secondsOf))
clearInterval(small)
const figures: NarrowLinkFigures = {
  megabits,
  burstSeconds: Math.max(...burst),
  longestWaitSeconds: Math.max(...(await Promise.all(waits))),
  megabytes: round(((await wires.bytes(BETWEEN_SITES)) - bytesBefore) / 1e6),
  switches: (await epochSum()) - epochsBefore,
  problems: network.problems.length,
}
console.log(JSON.stringify(figures))
// The kernel then ends every other process of the run.
process.exit(0)

async function secondsOf(write: Promise<void>): Promise<number> {
  const began = performance.now()
  await write
  return round((performance.now() - began) / 1_000)
}
