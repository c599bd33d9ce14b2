/** Connections that never prove their identity. */
import { evictDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, test } from 'vitest'
import { CLOSE } from '../../worker/src/objects/authority/sessions/sockets.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { eventsOf } from './operator-client.ts'
import { TestNode } from './test-node.ts'

const [C1] = CLUSTERS
const authority = () => env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${C1}`)

/** For over a thousand connections on a busy machine. */
const CONNECTING_MS_MAX = 120_000

interface Stranger {
  closed: number | null
}

/** Opens connections that send nothing. */
function strangers(count: number, address = '192.0.2.1'): Promise<readonly Stranger[]> {
  const connect = async (): Promise<Stranger> => {
    const { webSocket } = await authority().fetch(`https://authority/${C1}`, {
      headers: { upgrade: 'websocket', 'cf-connecting-ip': address },
    })
    const stranger: Stranger = { closed: null }
    webSocket?.addEventListener('close', ({ code }) => {
      stranger.closed = code
    })
    webSocket?.accept()
    return stranger
  }
  return Promise.all(Array.from({ length: count }, connect))
}

test(
  '[ID5, LM3] any number of strangers cannot keep a node out: each new connection replaces the oldest silent one of the address with the most',
  async () => {
    const a = await TestNode.online(C1, 'a')
    const [slow] = await strangers(1, '192.0.2.2')
    const [oldest] = await strangers(1)
    const others = await strangers(LIMITS.controlStrangers - 2)
    const gone = () => others.filter(({ closed }) => closed !== null)
    expect([oldest?.closed, ...gone()]).toEqual([null])
    const b = await TestNode.online(C1, 'b')
    await expect.poll(() => oldest?.closed).toBe(CLOSE.overloaded)
    // The node no longer needs the place that it took, so the next stranger replaces no other.
    await strangers(1)
    expect(gone()).toEqual([])
    await evictDurableObject(authority())
    await strangers(1)
    await expect.poll(gone).toEqual([{ closed: CLOSE.overloaded }])
    expect(slow?.closed).toBeNull()
    for (const node of [a, b]) expect(await node.report()).toMatchObject({ t: 'heard' })
    const why = expect.stringContaining('had not answered their challenge')
    expect(await eventsOf(C1)).toContainEqual(expect.objectContaining({ event: 'session-refused', why }))
  },
  CONNECTING_MS_MAX,
)
