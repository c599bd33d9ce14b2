/** FL9, EL14, SP2: fixed scripts for four members of two nodes. The masters of c1 and c2 are at site x, the others at y, and each standby at the other site. */
import type { Height } from '@baton/shared/base/ids'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { unsettled } from '../../support/world/checks.ts'
import { certificateIn } from '../../support/world/decoded.ts'
import type { Host } from '../../support/world/host.ts'
import { putTransaction } from '../../support/world/transactions.ts'
import { miscounting } from '../faults/miscounting.ts'
import type { Play } from './play.ts'
import type { Scene } from './scenes.ts'

/** The only writes are those of the script. */
const NO_LOAD = { loadEveryMs: 1e9 }

function scene(title: string, script: (play: Play) => void, spec?: Scene['spec']): Scene {
  return {
    title,
    network: [4, 2],
    spec: { ...NO_LOAD, ...spec },
    play(play) {
      play.demand('the network starts', () => unsettled(play.world).length === 0 && hasAllStandbys(play))
      // Past the start-up grace of the authorities.
      play.run(2_000)
      script(play)
    },
  }
}

export const SHORT_WAIT_SCENES = {
  aroundSilentMaster: scene(
    '[FL9] a follower answers its client while its silent master cannot be replaced',
    (play) => {
      keepMaster(play)
      play.world.freeze(play.master.node)
      play.demand('FL9 a write goes around a silent master', writeOnlyAt(play, play.standby), 1_000)
    },
  ),
  aroundWrongMaster: scene('[FL9] a follower answers its client while its wrong master cannot be replaced', (play) => {
    const { world, master, standby } = play
    keepMaster(play)
    world.miscount(master.node, miscounting(world.application))
    play.demand('the master computes a wrong result', writeAt(play, standby))
    world.submit(master.node, 'certifying')
    play.demand('the master stops', () => master.state.results.differing !== null)
    play.demand('FL9 a write goes around a wrong master', writeOnlyAt(play, standby), 1_000)
  }),
  requiredDetour: scene(
    '[FL9, GU2] with the durability "required", a follower answers for no block that it got around its master',
    (play) => {
      const { world, master, standby } = play
      keepMaster(play)
      world.freeze(master.node)
      const { id } = world.submit(standby.node, 'around')
      play.demand('FL9 the follower gets the block', () => standby.store.transaction(id) !== null, 1_000)
      play.run(200)
    },
    { durability: 'required' },
  ),
  uncertifiedBlock: scene(
    '[FL9, GU5] a follower that doubts its master takes no block on the word of one member',
    (play) => {
      const { world, master, standby } = play
      const liar = world.host('c2-n1')
      keepMaster(play)
      world.freeze(master.node)
      play.demand('FL9 the follower doubts', () => standby.state.peers.detour !== null)
      const { height: known } = standby.state.chain.tip
      const height = (known + 1) as Height
      play.demand('the others go on', writeAt(play, liar))
      const { bytes: block, certificate } = liar.store.block(height)!
      // The liar hides its height, or the follower would fetch the block from another member.
      const tell = (shown: Uint8Array) =>
        world.inject(liar, standby.node, {
          t: 'blocks',
          request: 0,
          height: known,
          blocks: [{ block, certificate: shown }],
        })
      const isExecuted = () => standby.state.chain.tip.height >= height
      const whole = certificateIn(certificate)
      tell(encodeCertificate({ ...whole, votes: whole.votes.filter(({ cluster }) => cluster === liar.cluster) }))
      play.forbid('FL9 a block needs a certificate', 100, isExecuted)
      tell(certificate)
      play.demand('FL9 a certified block is executed', isExecuted, 100)
    },
  ),
  darkSite: scene('[EL14] the arbiter replaces a master at a dark site sooner than a silent one', (play) => {
    const { standby } = play
    split(play)
    for (const { node } of at(play, 'x')) play.world.cutEdgeOneWay(node, 'requests')
    play.demand('EL14 a dark site loses its masters at once', () => play.master === standby, 300)
    play.demandVote('the other site goes on')
  }),
  pausedSite: scene('[EL14] a site whose processes pause keeps its masters and its standbys', (play) => {
    for (const { node } of at(play, 'x')) play.world.freeze(node)
    play.forbid('EL14 a pause changes no sync set', 400, () => hasChanged(play))
    for (const { node } of at(play, 'x')) play.world.thaw(node)
    play.forbid('EL14 a pause changes no sync set', 1_000, () => hasChanged(play))
  }),
  shortSplit: scene(
    '[EL14, RG3, SP1] sites that are dark to each other for a second keep masters and standbys',
    (play) => {
      split(play)
      const isDone = writeAt(play, play.master)
      play.forbid('SP1 a dark site costs no master and no standby', 1_000, () => hasChanged(play))
      play.demand(
        'EL14 each site is dark',
        () => play.stage.hosts.every(({ state }) => state.peers.siteSilence?.level === 'cut'),
        0,
      )
      for (const a of at(play, 'x')) for (const b of at(play, 'y')) play.world.mend(a.node, b.node)
      play.forbid('EL14 a site that is heard again costs no master and no standby', 4_000, () => hasChanged(play))
      play.demand('the chain goes on', isDone, 0)
    },
  ),
  lastingSplit: scene('[EL14, SP2] a side is chosen before the links to a dark site have closed', (play) => {
    split(play)
    play.demandVote('SP2 a split is decided early', 3_200)
  }),
  siteDiesLater: scene('[SP2] a site that dies two seconds after its link is not chosen', (play) => {
    split(play)
    play.run(2_000)
    for (const { node } of at(play, 'x')) play.world.cutEdge(node)
    const isChosen = () => ['c3', 'c4'].some((cluster) => play.world.masterOf(cluster)?.site === 'x')
    play.forbid('SP2 the directory waits before it chooses a side', 1_000, isChosen)
    play.demandVote('the other site goes on', 2_000)
  }),
} satisfies Record<string, Scene>

function at({ stage }: Play, site: string): readonly Host[] {
  return stage.hosts.filter((host) => host.site === site)
}

/** Nothing crosses between the sites, and both still reach the control plane. */
function split(play: Play): void {
  for (const a of at(play, 'x')) for (const b of at(play, 'y')) play.world.swallow(a.node, b.node)
}

/** No failover can help the clients of the first cluster. */
function keepMaster({ world, hosts }: Play): void {
  for (const { node } of hosts) world.cutEdgeAndCarriers(node)
}

/** The result says whether the write is answered, and this node has executed it. */
function writeAt({ world }: Play, host: Host): () => boolean {
  const { id } = world.submit(host.node, 'written')
  return () => world.answered.has(id) && host.store.transaction(id) !== null
}

/** `World.submit` also gives a write to every master. This one can leave the follower only by a detour. */
function writeOnlyAt({ world }: Play, follower: Host): () => boolean {
  const signed = putTransaction(world.genesis.network, follower.node, 'around', { key: 'around', value: 'v' })
  follower.waiting.set(signed.id, signed)
  return () => world.answered.has(signed.id) && follower.store.transaction(signed.id) !== null
}

function hasAllStandbys({ world }: Play): boolean {
  return [...world.authorities.values()].every(
    ({ state: { registry } }) => registry.status === 'founded' && registry.syncSet.length === 2,
  )
}

function hasChanged(play: Play): boolean {
  return !hasAllStandbys(play) || [...play.world.authorities.values()].some(({ grants }) => grants.length > 1)
}
