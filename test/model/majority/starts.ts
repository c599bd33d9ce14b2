/** Initial states of the register, reached on the real arbiter machines. */

import type { Instant, Jws, UnixMs } from '@baton/shared/base/ids'
import { registryStep } from '@baton/shared/core/mastership/registry/machine'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import { type Created, startAuthority, tokenOf } from '@baton/shared/core/mastership/registry/types'
import { FROM, founded, NAMES, POLICY, registrationOf } from '../cluster/registry.ts'
import { NODES } from '../cluster/types.ts'
import { arrive, ask, run, startNode } from './actions.ts'
import type { ArbiterNodes, Letter } from './types.ts'

const [A, B, C] = NODES

export const REGISTER_STARTS: Readonly<Record<string, () => ArbiterNodes>> = {
  founded: foundedNodes,
  unfounded,
  halfFounded,
}

/** The search also begins with a value that only one disk has accepted. */
export const REGISTER_SEARCH_STARTS: Readonly<Record<string, () => ArbiterNodes>> = { ...REGISTER_STARTS, minority }

function threeNodes(seat: Parameters<typeof startNode>[1]): ArbiterNodes {
  return {
    states: new Map(NODES.map((node) => [node, startNode(node, seat, 1)])),
    disks: new Map(NODES.map((node) => [node, seat])),
    copies: new Map(NODES.map((node) => [node, seat])),
    lives: new Map(NODES.map((node) => [node, 1])),
    wire: new Map(),
    votes: new Map(),
    lost: [],
    broken: [],
  }
}

/** All nodes have the first grant, know that it is decided, and may be elected. */
function foundedNodes(): ArbiterNodes {
  const ballot = { counter: 1, node: A }
  const first = { ballot, value: { registry: firstRegistry(), proof: 'proven' as Jws } }
  let nodes = toldByAll(threeNodes({ promised: ballot, accepted: first }))
  for (const node of NODES) {
    const from = node === A ? B : A
    nodes = run(nodes, node, { kind: 'message', from, message: { m: 'decided', decided: first } })
  }
  return nodes
}

function firstRegistry(): Created {
  let state = startAuthority({ status: 'absent' }, 0 as Instant)
  const send = (input: RegistryInput): void => {
    state = registryStep(state, input, { now: 0 as Instant, wallClock: 0 as UnixMs }).state
  }
  send({ kind: 'create', ...NAMES, founder: A, policy: POLICY })
  for (const node of [C, B, A]) send({ kind: 'memberSeen', member: registrationOf(node), nonce: `1${node}` })
  const { version, ...registry } = founded(state)
  const reshape = { ...NAMES, ...tokenOf({ version, ...registry }), version, node: A, syncSet: NODES }
  send({ kind: 'reshape', from: FROM, reshape, statement: 'signed.by.a' as Jws })
  const last = founded(state)
  if (last.syncSet.length !== NODES.length) throw new Error('the sync set was not recorded')
  return last
}

/** Empty disks, and all nodes know it. */
function unfounded(): ArbiterNodes {
  return toldByAll(threeNodes({ promised: null, accepted: null }))
}

/** Each node has started and heard what the others have on disk. */
function toldByAll(started: ArbiterNodes): ArbiterNodes {
  let nodes = started
  for (const node of NODES) {
    for (const from of NODES) {
      if (from === node) continue
      const message = { m: 'memory', life: `${node}/1`, ...nodes.disks.get(from)! } as const
      nodes = run(nodes, node, { kind: 'message', from, message })
    }
  }
  return nodes
}

/** The first value is on the founder's disk and one other, and no node knows yet that it is decided. */
function halfFounded(): ArbiterNodes {
  let nodes = ask(unfounded(), A, 'found')
  for (const m of ['prepare', 'promise'] as const) nodes = arriveAll(nodes, (letter) => letter.message.m === m)
  nodes = arriveAll(nodes, ({ message, to }) => message.m === 'accept' && to === B)
  return { ...nodes, wire: new Map() }
}

/** The founder has accepted its own second grant, and no other node knows of it. */
function minority(): ArbiterNodes {
  let nodes = ask(foundedNodes(), A, 'claim')
  nodes = arriveAll(nodes, ({ message, to }) => message.m === 'prepare' && to === B)
  nodes = arriveAll(nodes, ({ message }) => message.m === 'promise')
  return { ...nodes, wire: new Map() }
}

function arriveAll(nodes: ArbiterNodes, fits: (letter: Letter) => boolean): ArbiterNodes {
  const which = [...nodes.wire].filter(([, letter]) => fits(letter))
  return which.reduce((rest, [name]) => arrive(rest, name), nodes)
}
