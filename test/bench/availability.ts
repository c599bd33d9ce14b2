/** What the record of availability costs a master: processor time for each block, and the size of the file after a day. `node test/bench/availability.ts` */
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, Hash, Height, Round } from '@baton/shared/base/ids'
import { History, noHistory } from '../../node-runtime/src/daemon/status/availability/history.ts'
import { writeHistory } from '../../node-runtime/src/daemon/status/availability/history-file.ts'
import { VoteWatch } from '../../node-runtime/src/daemon/status/availability/vote-watch.ts'

const SECONDS = 86_400
const BLOCKS_PER_SECOND = 2

const folder = mkdtempSync(join(tmpdir(), 'baton-bench-'))
for (const members of [4, 16]) {
  const before = process.cpuUsage()
  const history = oneDay(Array.from({ length: members }, (_, index) => `c${index + 1}` as ClusterId))
  const { user, system } = process.cpuUsage(before)
  await writeHistory(join(folder, 'file'), '', history.stored)
  const perBlock = (user + system) / SECONDS / BLOCKS_PER_SECOND
  const kB = statSync(join(folder, 'file')).size / 1_000
  console.log(`${members} members: ${perBlock.toFixed(1)} µs for each block, ${kB.toFixed(1)} kB`)
}
rmSync(folder, { recursive: true })

/** The last member is never in a certificate, and misses one block of a hundred. */
function oneDay(voters: readonly ClusterId[]): History {
  const watch = new VoteWatch({ cluster: voters[0]!, tip: 0 as Height, inherited: null })
  const history = new History(noHistory(), () => 10_000)
  const signers = voters.slice(0, -1)
  const began = Date.now()
  for (let count = 1; count <= SECONDS * BLOCKS_PER_SECOND; count++) {
    const [height, hash, now] = [count as Height, String(count) as Hash, began + (count * 1_000) / BLOCKS_PER_SECOND]
    for (const cluster of Math.random() < 0.01 ? signers : voters) {
      for (const _ of ['prevote', 'precommit']) watch.heard({ cluster, height, round: 0 as Round, block: hash })
    }
    watch.executed({ height, hash, voters, signers })
    history.executed({ height, time: now - Math.round(10 + 90 * Math.random()), transactions: 1, voters }, now)
    history.clientWaited(10 + 200 * Math.random())
    if (count % BLOCKS_PER_SECOND !== 0) continue
    history.told({ t: 'attendance', runs: watch.tick(), chain: 'moves', absent: [] }, voters, height, now)
    history.tick(now)
  }
  return history
}
