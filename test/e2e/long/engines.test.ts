/** The same cases for every kind of engine: whatever happens to nodes and processes, the member takes part again, and never twice. */
import { afterAll, beforeAll, describe, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { cometbftMember } from '../../support/engines/cometbft.ts'
import { embeddedMember } from '../../support/engines/embedded.ts'
import { EtcdMember } from '../../support/engines/etcd.ts'
import type { Member } from '../../support/engines/member.ts'
import { ALL_VERSIONS } from '../../support/engines/versions.ts'

interface Context {
  readonly network: E2eNetwork
  readonly member: Member
}

const MEMBERS = [
  ['embedded', embeddedMember],
  ...ALL_VERSIONS.map(({ version, program }) => [`cometbft ${version}`, () => cometbftMember(program)] as const),
  ['etcd', () => new EtcdMember()],
] as const

async function killAtNext(network: E2eNetwork, node: string, name: string): Promise<void> {
  const before = network.events(node).length
  await waitFor(`"${name}" of ${node}`, 60_000, () =>
    network
      .events(node)
      .slice(before)
      .some(({ event }) => event === name),
  )
  await network.node(node).kill()
}

/** Each returns when the fault has had its effect. */
const CASES: readonly (readonly [what: string, happens: (context: Context) => Promise<unknown>])[] = [
  ['the nodes have started', async () => undefined],
  [
    'the master is killed',
    async ({ network }) => {
      const { name, epoch } = await network.master('c1')
      await network.node(name).kill()
      await network.master('c1', epoch + 1)
      network.start(name)
    },
  ],
  [
    'the successor is killed while its engine is promoted',
    async ({ network }) => {
      const { name } = await network.master('c1')
      const standby = network.nodes.find(({ files }) => files.node !== name)!.files.node
      await Promise.all([killAtNext(network, standby, 'promoted'), network.node(name).kill()])
      network.start(standby)
      network.start(name)
    },
  ],
  [
    'a replaced master is killed while its engine is demoted',
    async ({ network }) => {
      const { name, epoch } = await network.master('c1')
      network.node(name).freeze()
      await network.master('c1', epoch + 1)
      const killed = killAtNext(network, name, 'stepped-down')
      network.node(name).thaw()
      await killed
      network.start(name)
    },
  ],
  [
    'a frozen master wakes up beside its successor',
    async ({ network }) => {
      const { name, epoch } = await network.master('c1')
      network.node(name).freeze()
      await network.master('c1', epoch + 1)
      network.node(name).thaw()
    },
  ],
  [
    'the chain’s process of the master is killed',
    async ({ network, member }) => {
      const { name } = await network.master('c1')
      member.killChain?.(network.node(name).files)
    },
  ],
  [
    'the chain’s process of the standby is killed',
    async ({ network, member }) => {
      const { name } = await network.master('c1')
      for (const { files } of network.nodes) if (files.node !== name) member.killChain?.(files)
    },
  ],
  [
    'the master is stopped in order',
    async ({ network }) => {
      const { name, epoch } = await network.master('c1')
      network.signal(name, 'SIGTERM')
      await network.ended(name, 60_000)
      await network.master('c1', epoch + 1)
      network.start(name)
    },
  ],
  [
    'all nodes are killed at once',
    async ({ network }) => {
      await Promise.all(network.nodes.map((node) => node.kill()))
      for (const { files } of network.nodes) network.start(files.node)
    },
  ],
]

describe.each(MEMBERS)('%s', (_name, create) => {
  const member: Member = create()
  let network: E2eNetwork
  beforeAll(async () => {
    network = await E2eNetwork.start({
      clusters: [2],
      policy: { settleTimeMs: 10, switchesPerHour: 3_600 },
      prepare: (files) => member.prepare(files),
      release: () => member.end(),
    })
    await member.begin(network)
  })
  afterAll(() => network?.stop())

  test.each(CASES)('[SG4, SG5] the member takes part again after: %s', { timeout: 180_000 }, async (_what, happens) => {
    await happens({ network, member })
    await member.takesPart(network)
    await network.whole()
  })

  test('[SG2, SG5] the member has never acted twice, and nothing is lost', { timeout: 120_000 }, () =>
    member.isSound(network),
  )
})
