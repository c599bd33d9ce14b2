/** The demo without a terminal: prints plain lines until a signal ends it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { print } from '../../../platform/program/command-io.ts'
import type { Load } from '../../local-network/load/load.ts'
import type { DemoNetwork } from '../../local-network/network.ts'
import { nowMs } from '../../local-network/now.ts'
import type { CometbftBeside } from '../cometbft-beside.ts'

const LINE_MS = 2_000

export async function runPlain(network: DemoNetwork, load: Load, beside: CometbftBeside | null): Promise<never> {
  for (const { files, pid } of network.nodes) {
    print(`${files.node}  site ${files.site}  pid ${pid}  http://${files.apiAddress}`)
  }
  print('no terminal: one status line every 2 s. To see a failover, run kill -9 on a master. Ctrl-C stops everything')
  print('for the tour of faults, which is checked and ends by itself, run `npm start -- --once` or `baton demo --once`')
  let since = nowMs()
  let acknowledged = 0
  for (;;) {
    await sleep(LINE_MS)
    for (const { cluster, node, epoch, atMs } of network.timeline.promotions(since)) {
      print(`${new Date(atMs).toISOString()} ${cluster}: ${node} is master under epoch ${epoch}`)
    }
    since = nowMs()
    const rate = Math.round(((load.acknowledged.length - acknowledged) * 1000) / LINE_MS)
    acknowledged = load.acknowledged.length
    print(
      `height ${network.timeline.height}  ${rate} tx/s  ${acknowledged} acknowledged, ${load.failures.length} failed`,
    )
    if (beside !== null) print(beside.line())
  }
}
