/** FL7, FL9, FL10, GU2, EL14, SP2: fixed scripts for four members of two nodes. The masters of c1 and c2 are at site x, the others at y, and each standby at the other site. */
import type { Height } from '@baton/shared/base/ids'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { doubtsMaster } from '@baton/shared/core/node/peers/doubt'
import { countsAsSlow } from '@baton/shared/core/node/peers/speed'
import type { Vote } from '@baton/shared/formats/votes/messages'
import { unsettled } from '../../support/world/checks.ts'
import { certificateIn } from '../../support/world/decoded.ts'
import type { Host } from '../../support/world/host.ts'
import { Links } from '../../support/world/links.ts'
import { putTransaction } from '../../support/world/transactions.ts'
import { miscounting } from '../faults/miscounting.ts'
import type { Play } from './play.ts'
import type { Scene } from './scenes.ts'

/** The only writes are those of the script. */
const NO_LOAD = { loadEveryMs: 1e9 }

/** From this distance on, a standby passes on the votes of its master. */
const DISTANT = { crossingMs: 15 }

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
  stutteringMaster: scene('[FL10] a standby passes the turns of its cluster until its detour ends', (play) => {
    const { world, master, standby } = play
    const other = world.host('c2-n1')
    keepMaster(play)
    world.freeze(master.node)
    play.demand('the standby doubts', () => isSkipped(play, other))
    world.thaw(master.node)
    play.demand('the master is heard again', () => !doubtsMaster(standby.state, standby.clock.now()))
    play.run(100)
    writeAt(play, other)
    const hasVoted = world.run(300, () => !isSkipped(play, other))
    play.demand('a vote of the master ends the skipping', () => hasVoted, 0)
    play.demand('FL10 the standby passes again', () => isSkipped(play, other), 200)
    play.demand('the detour ends', () => standby.state.peers.detour === null)
    play.demandVote('the master votes')
    play.forbid('FL10 no turn is passed after the detour', 500, () => isSkipped(play, other))
  }),
  lastingStutter: scene(
    '[FL9, EL10] a detour lasts while the master stutters, although its standby grows patient',
    (play) => {
      const { world, master, standby } = play
      keepMaster(play)
      for (let pauses = 0; pauses < 20; pauses++) {
        world.freeze(master.node)
        play.run(pauses < 3 ? 400 : 250)
        world.thaw(master.node)
        play.run(50)
        play.demand('FL9 the detour lasts', () => standby.state.peers.detour !== null, 0)
      }
      play.demand('the detour ends with the stutter', () => standby.state.peers.detour === null, 4_000)
    },
  ),
  passBesideBlock: scene('[FL10, FL3] only the pass of a standby ends the wait for a block on its way', (play) => {
    const { world, master, standby } = play
    const other = world.host('c2-n1')
    other.feed({ kind: 'arriving', peer: master.node, lane: 'chain' })
    passTurn(play, master, other)
    play.forbid('FL3 the block of a master that passes is awaited', 100, () => isSkipped(play, other))
    passTurn(play, standby, other)
    play.demand('FL10 the pass of a standby counts at once', () => isSkipped(play, other), 100)
  }),
  voteSentOnce: scene(
    '[GU2] a master sends no second copy of a vote that its standby has passed on',
    (play) => {
      // A precommit can be released after its height has ended, and is then sent to all.
      const votes = votesOfWrites(play).filter(({ type }) => type === 'prevote')
      play.demand(
        'GU2 a passed vote is sent once',
        () => votes.length > 0 && votes.every(({ to }) => `${to}` === 'c2-n1'),
        0,
      )
    },
    DISTANT,
  ),
  voteBesideAbsent: scene(
    '[GU2] a master sends its own copies while a member is absent',
    (play) => {
      play.kill(play.world.nodesOf('c2'))
      play.run(100)
      demandCopies(play, votesOfWrites(play))
    },
    DISTANT,
  ),
  voteBesideSkipped: scene(
    '[GU2] a master sends its own copies while it skips a silent member',
    (play) => {
      for (const { node } of play.world.nodesOf('c2')) play.world.freeze(node)
      passTurn(play, play.world.host('c2-n2'), play.master)
      play.run(50)
      demandCopies(play, votesOfWrites(play))
    },
    DISTANT,
  ),
  voteOfLaterRound: scene(
    '[GU2] a master sends its own copies in later rounds',
    (play) => {
      const { world } = play
      const skipSecond = () => {
        for (const node of ['c1-n1', 'c3-n1', 'c4-n1']) passTurn(play, world.host('c2-n2'), world.host(node))
        play.run(50)
      }
      const later = votesOfWrites(play, skipSecond).filter(({ round }) => round > 0)
      demandCopies(play, later)
    },
    DISTANT,
  ),
  voteBesideOldStandby: scene(
    '[GU2] a master sends its own copies if its standby runs 0.6.0',
    (play) => {
      const { node: peer, cluster, site } = play.standby
      play.master.feed({ kind: 'link', peer, cluster, site, up: true, isOld: true })
      play.run(2_000)
      demandCopies(play, votesOfWrites(play))
    },
    DISTANT,
  ),
  passedVotesLost: scene(
    '[GU2] the masters send their own copies again when no standby reaches the masters at its site',
    (play) => {
      for (const own of ['c1', 'c2', 'c3', 'c4'])
        for (const other of ['c1', 'c2', 'c3', 'c4']) if (own !== other) play.world.cut(`${own}-n2`, `${other}-n1`)
      play.demand('GU2 a lost copy is repaired', writeAt(play, play.master), 2_000)
      play.run(500)
      for (const _ of [1, 2, 3, 4]) play.demand('GU2 no further write needs a repair', writeAt(play, play.master), 250)
    },
    DISTANT,
  ),
  slowHolder: scene(
    '[FL7, SP4] a proposer names its standby as a holder of a block, but not while that is slow',
    (play) => {
      const { world, master, standby } = play
      // The chain then waits for the slow cluster.
      play.kill(world.nodesOf('c4'))
      world.moves.measure()
      play.demand('FL7 a standby is a holder', holdersAre(play, [master, standby]), 0)
      standby.slowness = { ...standby.slowness, linkMs: 60 }
      play.demand('the standby counts as slow', () => countsAsSlow(master.state, standby.node), 15_000)
      play.demand('FL7 a slow standby is no holder', holdersAre(play, [master]), 0)
    },
    { unnamedBlockBytes: 0 },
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

function isSkipped({ cluster }: Play, by: Host): boolean {
  return by.state.heights.leaderless.has(cluster)
}

function passTurn({ world }: Play, from: Host, to: Host): void {
  world.inject(from, to.node, { t: 'turn', height: (to.state.chain.tip.height + 1) as Height, takes: false })
}

type SentVote = Vote & { readonly to: readonly string[] }

/** The votes of the first master during one write in each turn, and the nodes to which it sent them when they were released. */
function votesOfWrites(play: Play, beforeEach = () => {}): readonly SentVote[] {
  const { master, world } = play
  play.demand(
    'no question keeps the own copies on',
    () => master.state.chain.tip.height >= master.state.log.ownCopies.until,
    60_000,
  )
  const votes: SentVote[] = []
  const stepped = world.watch.stepped.bind(world.watch)
  world.watch.stepped = (host, before, input, step) => {
    stepped(host, before, input, step)
    if (host !== master || input.kind !== 'signed' || input.signed.kind !== 'vote') return
    const to = (step.stream ?? []).flatMap((send) => (send.kind === 'peer' && send.message.t === 'vote' ? send.to : []))
    votes.push({ ...input.signed.vote, to })
  }
  for (const _ of [1, 2, 3, 4]) {
    beforeEach()
    play.demand('the chain runs', writeAt(play, master))
  }
  play.demand('the master has voted', () => votes.length > 0, 0)
  return votes
}

/** Writes until the first master proposes. The result says whether its proposal lists just these holders. */
function holdersAre(play: Play, holders: readonly Host[]): () => boolean {
  const { master } = play
  const { send } = Links.prototype
  let listed: readonly string[] | undefined
  Links.prototype.send = function (from, to, message) {
    const inner = message.t === 'named' ? message.message : message
    if (from === master && inner.t === 'proposal') listed ??= inner.holders
    return send.call(this, from, to, message)
  }
  try {
    for (let writes = 0; writes < 8 && listed === undefined; writes++)
      play.demand('the chain runs', writeAt(play, master))
  } finally {
    Links.prototype.send = send
  }
  // So the proposal has waited for its acknowledgement.
  play.demand('the standby keeps its place', () => play.registry.syncSet.length === 2, 0)
  return () => `${listed}` === `${holders.map(({ node }) => node)}`
}

function demandCopies(play: Play, votes: readonly SentVote[]): void {
  const areSent = votes.length > 0 && votes.every(({ to }) => to.includes('c3-n1') && to.includes('c4-n1'))
  play.demand('GU2 the master sends its own copies', () => areSent, 0)
}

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
