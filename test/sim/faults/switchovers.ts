/** Planned switches (EL8): requested by an operator, during other faults too, and disturbed when they are due. */
import type { Ms, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { SwitchoverView } from '@baton/shared/formats/registry-view'
import type { WorldAuthority } from '../../support/world/authority.ts'
import type { Random } from '../../support/world/random.ts'
import type { Fault, Stage } from './stage.ts'

/** Time between the request and the switch. 0 is what `baton switchover` requests. */
const AHEAD_MS = [0, 0, 20, 1_000, 4_000] as const
const DUE_WITHIN_MS = 6_000

const HOME_LOOK_MS = 40

export const homeFaults = {
  /** EL9: from the first strike on, masters go home after a short wait. Each strike kills the masters that are at one home site. */
  goHome: {
    weight: 0.3,
    strike: (stage, random) => {
      const { world } = stage
      const look = () => {
        for (const host of stage.hosts) world.moves.look(host)
        stage.soon(HOME_LOOK_MS, look)
      }
      if (world.moves.homeAfterMs === null) {
        world.moves.homeAfterMs = random.pick([500, 1_500]) as Ms
        look()
      }
      const { site } = world.host(random.pick(world.clusters).founder)
      const killed: string[] = []
      for (const { cluster, founder } of world.clusters) {
        const master = world.masterOf(cluster)
        if (master?.site !== site || world.host(founder).site !== site || !stage.mayFail(master)) continue
        stage.kill(master, random.between(500, 1_500))
        killed.push(master.node)
      }
      return `after ${world.moves.homeAfterMs} ms, with the death of [${killed}]`
    },
  },
} satisfies Record<string, Fault>

export const switchoverFaults = {
  switchover: {
    weight: 0.25,
    strike: (stage, random) => {
      const authority = authorityOf(stage, random)
      const asked = ask(stage, authority, random)
      if (random.chance(0.1)) {
        stage.soon(random.between(5, 1_000), () => authority.operate({ act: 'cancel-switchover' }))
      }
      return asked
    },
  },
  /** When the switch is due, a fault hits one of the nodes involved. The chosen successor may or may not know of the switch yet. */
  switchoverDisturbed: {
    weight: 0.25,
    strike: (stage, random) => {
      const authority = authorityOf(stage, random)
      const asked = ask(stage, authority, random)
      // At once, so before the successor's claim is decided.
      const afterMs = random.chance(0.6) ? 0 : random.between(0, 12)
      const forMs = random.between(50, 4_000)
      const disturbance = random.pick(DISTURBANCES)
      stage.once(
        () => due(authority) !== null,
        1,
        DUE_WITHIN_MS,
        () =>
          stage.soon(afterMs, () => {
            const planned = due(authority)
            if (planned !== null) disturbance(stage, authority, planned, forMs)
          }),
      )
      return asked
    },
  },
} satisfies Record<string, Fault>

function authorityOf(stage: Stage, random: Random): WorldAuthority {
  return stage.world.authorities.get(stage.victim(random).cluster)!
}

/** Requests a switch to any node, a standby or not, or to no particular one. */
function ask(stage: Stage, authority: WorldAuthority, random: Random): string {
  const { cluster, clock } = authority
  const to = random.chance(0.3) ? null : random.pick(stage.world.nodesOf(cluster)).node
  const at = (clock.wall() + random.pick(AHEAD_MS)) as UnixMs
  authority.operate({ act: 'switchover', id: `switchover-${stage.story.length}`, to, at })
  return `of ${cluster} to ${to ?? 'the best standby'}`
}

function due({ state: { registry } }: WorldAuthority): (SwitchoverView & { readonly to: NodeId }) | null {
  const planned = registry.status === 'founded' ? registry.switchover : null
  return planned?.due && planned.to !== null ? { ...planned, to: planned.to } : null
}

type Disturbance = (stage: Stage, authority: WorldAuthority, planned: { readonly to: NodeId }, forMs: number) => void

const DISTURBANCES: readonly Disturbance[] = [
  function heirDies(stage, _authority, { to }, forMs) {
    const heir = stage.world.host(to)
    if (stage.mayFail(heir)) stage.kill(heir, forMs)
  },
  function masterDies(stage, { cluster }, _planned, forMs) {
    const master = stage.world.masterOf(cluster)
    if (master !== null && stage.mayFail(master)) stage.kill(master, forMs)
  },
  function heirIsCutOff(stage, _authority, { to }, forMs) {
    stage.world.cutEdge(to)
    stage.during(forMs, () => stage.world.mendEdge(to))
  },
  /** The master may then remove its standby, the chosen successor, from the sync set. */
  function heirIsLost(stage, { cluster }, { to }, forMs) {
    const master = stage.world.masterOf(cluster)
    if (master === null || master.node === to) return
    stage.world.cut(master.node, to)
    stage.during(forMs, () => stage.world.mend(master.node, to))
  },
  /** The operator bars the successor and requests the switch again. */
  function heirIsBarred(stage, authority, { to }, forMs) {
    authority.operate({ act: 'order', id: `disturbs-${stage.story.length}`, node: to })
    const at = authority.clock.wall() as UnixMs
    authority.operate({ act: 'switchover', id: `insists-${stage.story.length}`, to, at })
    stage.during(forMs, () => authority.operate({ act: 'clear', node: to }))
  },
  function switchesArePaused(stage, authority, _planned, forMs) {
    authority.operate({ act: 'pause', until: (authority.clock.wall() + Math.ceil(forMs)) as UnixMs })
    stage.during(forMs, () => authority.operate({ act: 'resume' }))
  },
  function masterResigns(stage, { cluster }) {
    stage.world.masterOf(cluster)?.feed({ kind: 'resign', to: null, leaving: false })
  },
]
