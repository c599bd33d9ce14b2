/**
 * Runs in a network namespace of its own, whose resolver asks 127.0.0.1. Its name server never answers for names with `lost`. Prints what probes of
 * other names find meanwhile.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { probeAddress } from '../../../node-runtime/src/daemon/links/transport/probe.ts'
import { resolveInOwnProcess } from '../../../node-runtime/src/platform/program/resolver-process.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'

const LOST_NAMES = 32
const WAIT_MS = 20_000
const TYPE_A = 1
/** A pointer to the name of the question, class IN, five seconds, 127.0.0.1. */
const RECORD = [0xc0, 12, 0, TYPE_A, 0, 1, 0, 0, 0, 5, 0, 4, 127, 0, 0, 1]

const unanswered = new Set<string>()
const nameServer = createSocket('udp4').on('message', (query, from) => {
  const nameEnd = query.indexOf(0, 12)
  if (query.includes('lost')) return void unanswered.add(query.toString('latin1', 12, nameEnd))
  const records = query.readUInt16BE(nameEnd + 1) === TYPE_A ? [RECORD] : []
  const header = [...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, records.length, 0, 0, 0, 0]
  nameServer.send(
    Buffer.from([...header, ...query.subarray(12, nameEnd + 5), ...records.flat()]),
    from.port,
    from.address,
  )
})
await once(nameServer.bind(53, '127.0.0.1'), 'listening')
const peer = createServer().listen(0, '127.0.0.1')
await once(peer, 'listening')
const probe = (name: string) => probeAddress(`${name}:${(peer.address() as AddressInfo).port}`, WAIT_MS)

const resolverPid = () => Number(readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8'))

resolveInOwnProcess()
await probe('first.test')
process.kill(resolverPid(), 'SIGKILL')
const withoutResolver = await probe('second.test')
await waitFor('a new resolver', WAIT_MS, async () => (await probe('first.test')) === 'open' && resolverPid() > 0)
for (let at = 0; at < LOST_NAMES; at++) void probe(`lost-${at}.test`)
await waitFor('the lookups of the lost names', WAIT_MS, () => unanswered.size === LOST_NAMES)
const found = { byNameServer: await probe('healthy.test'), byHostsFile: await probe('lost-but-listed.test') }
console.log(JSON.stringify({ ...found, withoutResolver, resolver: resolverPid() }))
process.exit()
