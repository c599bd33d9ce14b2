/** The loss of etcd's leader, as the first process of new namespaces: `losses-etcd-run.ts PLAN FOLDER`. The plan and the last line are JSON. */
import { setTimeout as sleep } from 'node:timers/promises'
import { steadyWrites } from './client-outage.ts'
import { DEFAULT_TIMES, EtcdCluster } from './etcd-cluster.ts'
import type { EtcdPlan } from './losses.ts'
import { aim, BEFORE_MS, finish, openWires, outlast, WRITES_PER_SECOND } from './losses-method.ts'

const { fault, offsetMs } = JSON.parse(process.argv[2]!) as EtcdPlan
const cluster = await EtcdCluster.start(process.argv[3]!, DEFAULT_TIMES, await openWires())
await cluster.leadAtX()
const writer = steadyWrites(({ key, value }) => cluster.write(key, value), WRITES_PER_SECOND)
await sleep(BEFORE_MS)
const leader = await cluster.leadAtX()
await aim(writer, offsetMs, () => true)

const lostAt = performance.now()
leader.kill(fault === 'kill' ? 'SIGKILL' : 'SIGSTOP')
const figures = await outlast(writer, lostAt)
await writer.stop()
finish(figures)
