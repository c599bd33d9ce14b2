/** The steps of a rolling restart, over a cluster on paper. `e2e/long/roll.test.ts` has real nodes. */
import { describe, expect, test } from 'vitest'
import type { Fleet, Seen } from '../../../node-runtime/src/operator/roll/fleet.ts'
import { Hosts } from '../../../node-runtime/src/operator/roll/hosts.ts'
import { Roll, type RollPlan } from '../../../node-runtime/src/operator/roll/roll.ts'

const START_MS = 2_000

class Cluster implements Fleet {
  now = 100_000
  readonly done: string[] = []
  readonly nodes = new Map(
    Object.entries({ n1: 'master', n2: 'standby', n3: 'ordinary' }).map(([node, role]) => [
      node,
      { role, startedAt: 0, version: 'old' },
    ]),
  )
  /** By the version of a node. */
  alerts: Record<string, string[]> = {}
  refusal: string | null = null
  afterRestart = (_node: string) => {}

  async look() {
    const see = ({ role, startedAt, version }: { role: string; startedAt: number; version: string }): Seen =>
      this.now < startedAt
        ? { kind: 'silent', problem: 'no answer' }
        : {
            kind: 'running',
            role,
            startedAt,
            version,
            alerts: this.alerts[version],
            process: `${startedAt}`,
            problem: this.now < startedAt + START_MS ? 'it starts' : null,
          }
    return new Map([...this.nodes].map(([node, its]) => [node, see(its)]))
  }

  obstacle = async () => this.refusal
  whyNotLost = async (node: string) => (this.now < this.nodes.get(node)!.startedAt ? null : `${node} runs`)

  async restart(node: string) {
    const isAlone = [...this.nodes].every(
      ([other, { startedAt }]) => other === node || startedAt === Infinity || this.now >= startedAt + START_MS,
    )
    this.done.push(`${isAlone ? '' : 'TOO EARLY: '}${node} as ${this.nodes.get(node)!.role}`)
    Object.assign(this.nodes.get(node)!, { startedAt: this.now + 1_000, version: 'new' })
    this.afterRestart(node)
    return null
  }

  switchOver = async () => {
    this.done.push('switchover')
    for (const its of this.nodes.values()) its.role = { master: 'standby', standby: 'master' }[its.role] ?? its.role
    return null
  }

  roll(plan: Partial<RollPlan> = {}): Roll {
    const sleep = async (ms: number) => void Object.assign(this, { now: this.now + ms })
    const ports = { fleet: this, switchOver: this.switchOver, tell() {}, now: () => this.now, sleep }
    return new Roll({ waitMs: 60_000, holdMs: 5_000, to: null, since: null, first: null, without: [], ...plan }, ports)
  }
}

const WHOLE = ['n3 as ordinary', 'n2 as standby', 'switchover', 'n1 as standby']

test('a roll takes one node at a time, the master last and after one switchover; a dry run changes nothing', async () => {
  const cluster = new Cluster()
  expect(await cluster.roll().preview()).toEqual({ order: ['n3', 'n2', 'n1'], obstacle: null })
  await cluster.roll().run()
  expect(cluster.done).toEqual(WHOLE)
})

describe('a roll touches no further node', () => {
  test.each<[string, (cluster: Cluster) => unknown, RegExp]>([
    [
      'a node stays away',
      ({ nodes }) => Object.assign(nodes.get('n3')!, { startedAt: Infinity }),
      /n3 is not back: no answer/,
    ],
    [
      'a node has another version',
      ({ nodes }) => Object.assign(nodes.get('n3')!, { version: 'old' }),
      /n3 has come back with old/,
    ],
    [
      'another node restarts',
      ({ nodes, now }) => Object.assign(nodes.get('n2')!, { startedAt: now }),
      /n2 has restarted/,
    ],
    ['the master changes', ({ nodes }) => Object.assign(nodes.get('n2')!, { role: 'master' }), /n2 has replaced n1/],
    [
      'the next node cannot stop',
      (cluster) => Object.assign(cluster, { refusal: 'no arbiter' }),
      /n2 cannot stop: no arbiter/,
    ],
  ])('when %s', async (_, trouble, message) => {
    const cluster = new Cluster()
    cluster.afterRestart = () => trouble(cluster)
    await expect(cluster.roll({ to: 'new' }).run()).rejects.toThrow(message)
    expect(cluster.done).toEqual(['n3 as ordinary'])
  })

  test('when a node ends again soon after it was well', async () => {
    const cluster = new Cluster()
    const look = cluster.look.bind(cluster)
    cluster.look = () => {
      const n3 = cluster.nodes.get('n3')!
      if (n3.version === 'new' && cluster.now > n3.startedAt + 2 * START_MS) n3.startedAt = cluster.now
      return look()
    }
    await expect(cluster.roll().run()).rejects.toThrow(/n3 has restarted/)
    expect(cluster.done).toEqual(['n3 as ordinary'])
  })
})

test.each([{ to: 'new' }, { since: 100_000 }])(
  'a second run with %o does only what the first has left',
  async (plan) => {
    const cluster = new Cluster()
    cluster.afterRestart = (node) => Object.assign(cluster, { refusal: node === 'n2' ? 'paused' : null })
    await expect(cluster.roll(plan).run()).rejects.toThrow(/no switchover is possible: paused/)
    cluster.refusal = null
    await cluster.roll(plan).run()
    await cluster.roll(plan).run()
    expect(cluster.done).toEqual(WHOLE)
  },
)

function withoutN3(): Cluster {
  const cluster = new Cluster()
  cluster.nodes.get('n3')!.startedAt = Infinity
  return cluster
}

test('a node that is down is started or left out only on the word of the operator', async () => {
  const cluster = withoutN3()
  await expect(cluster.roll().run()).rejects.toMatchObject({ remedy: expect.stringContaining('--first n3') })
  await expect(cluster.roll({ without: ['n4'] }).run()).rejects.toThrow(/no node n4/)
  await expect(cluster.roll({ without: ['n2', 'n3'] }).run()).rejects.toThrow(/fewer than two/)
  await cluster.roll({ first: 'n3' }).run()
  expect(cluster.done).toEqual(WHOLE)
  const other = withoutN3()
  await other.roll({ without: ['n3'] }).run()
  expect(other.done).toEqual(WHOLE.slice(1))
})

test('[DG5] a roll does not wait for a revoked or evicted node that is gone, as the diagnosis does not', async () => {
  const cluster = new Cluster()
  const look = cluster.look.bind(cluster)
  cluster.look = async () => new Map(await look()).set('n0', { kind: 'silent', problem: 'no answer', isRetired: true })
  await cluster.roll().run()
  expect(cluster.done).toEqual(WHOLE)
})

test('[DG5] a retired node that --first names is restarted and awaited', async () => {
  const cluster = withoutN3()
  const look = cluster.look.bind(cluster)
  cluster.look = async () =>
    new Map(
      [...(await look())].map(([node, seen]) => [node, seen.kind === 'silent' ? { ...seen, isRetired: true } : seen]),
    )
  await cluster.roll({ first: 'n3' }).run()
  expect(cluster.done).toEqual(WHOLE)
})

test('[EL13] a node that its master still has is taken first only if it can stop', async () => {
  const cluster = new Cluster()
  cluster.nodes.get('n2')!.startedAt = Infinity
  cluster.refusal = 'no majority'
  expect(await cluster.roll({ first: 'n3' }).preview()).toMatchObject({ obstacle: 'no majority' })
  await expect(cluster.roll({ first: 'n3' }).run()).rejects.toThrow(/n3 cannot stop: no majority/)
  cluster.whyNotLost = async () => 'it is linked'
  await expect(cluster.roll({ first: 'n2' }).run()).rejects.toThrow(/n2 does not answer, and may not be down/)
  expect(cluster.done).toEqual([])
  cluster.refusal = null
  await expect(cluster.roll({ first: 'n3' }).run()).rejects.toThrow(/n2: no answer/)
  expect(cluster.done).toEqual(['n3 as ordinary'])
})

test.each(['-oOption:7100', 'a;b:7100', '$(a):7100', 'a b:7100'])(
  'no command runs for a node that states the address %s',
  async (peerAddress) => {
    const members = [{ node: 'n1', peerAddress, apiAddress: '127.0.0.1:1' }]
    await expect(Hosts.open({ members, urls: [] } as never)).rejects.toThrow(/names no host/)
  },
)

test('[DG5] a roll stops at a node that is worse than before, also when it is run again', async () => {
  const cluster = new Cluster()
  cluster.alerts = { new: ['authority-down'] }
  for (const plan of [{}, {}, { to: 'new' }])
    await expect(cluster.roll(plan).run()).rejects.toThrow(/n3 reports authority-down/)
  expect(new Set(cluster.done)).toEqual(new Set(['n3 as ordinary']))
})

test('[DG5] a roll goes on with a fault that all nodes had, and with a warning about load', async () => {
  const cluster = new Cluster()
  cluster.alerts = { old: ['authority-down'], new: ['authority-down', 'slow-node'] }
  await cluster.roll().run()
  expect(cluster.done).toEqual(WHOLE)
})

test.each(['certificate-expires', 'archive-stuck'])(
  '[DG5] a continued roll does not carry %s from a restarted node to the others',
  async (code) => {
    const cluster = new Cluster()
    cluster.alerts = { old: [], new: [code] }
    for (const plan of [{}, { to: 'new' }]) await expect(cluster.roll(plan).run()).rejects.toThrow(`n3 reports ${code}`)
    expect(cluster.done).toEqual(['n3 as ordinary'])
  },
)

test('[DG5] a roll that has stopped at its last node does not succeed by being repeated', async () => {
  const cluster = new Cluster()
  cluster.alerts = { old: [], new: [], faulty: ['archive-stuck'] }
  cluster.afterRestart = (node) => {
    if (node === 'n1') cluster.nodes.get(node)!.version = 'faulty'
  }
  for (const plan of [{}, { since: cluster.now }])
    await expect(cluster.roll(plan).run()).rejects.toThrow('n1 reports archive-stuck')
  expect(cluster.done).toEqual(WHOLE)
})
