/** Searches through everything that three real arbiter nodes can do, message by message, up to a limited depth. */
import { hash } from 'node:crypto'
import type { NodeId } from '@baton/shared/base/ids'
import { NODES } from '../cluster/types.ts'
import { key } from '../replay/itf.ts'
import { explore, type Found } from '../search/breadth-first.ts'
import { again, arrive, ask, putBack, recall, restart, wipe } from './actions.ts'
import { brokenOfNodes } from './invariants.ts'
import { REGISTER_SEARCH_STARTS } from './starts.ts'
import { type ArbiterNodes, stateOf } from './types.ts'
import { registerOf } from './words.ts'

/** Limits of the search. Every count is per history. */
export interface RegisterBounds {
  /** Where histories begin (`REGISTER_SEARCH_STARTS`). */
  readonly starts: readonly string[]
  readonly depth: number
  /** Requests and restarted proposals, together. */
  readonly proposals: number
  /** Restarts and lost disks, together. */
  readonly faults: number
}

export const REGISTER_BOUNDS: RegisterBounds = {
  starts: ['founded', 'unfounded', 'halfFounded', 'minority'],
  depth: 6,
  proposals: 2,
  faults: 2,
}

type Spent = Readonly<Record<'proposals' | 'faults', number>>

interface Visited {
  readonly nodes: ArbiterNodes
  readonly spent: Spent
}

export interface RegisterMove {
  readonly name: string
  readonly spends: keyof Spent | null
  readonly make: (nodes: ArbiterNodes) => ArbiterNodes
}

/** Plants a defect: it changes the result of a move. */
type Alter = (nodes: ArbiterNodes, move: RegisterMove) => ArbiterNodes

export function searchRegister(bounds: RegisterBounds, alter: Alter = (nodes) => nodes): Found {
  return explore<Visited>({
    starts: bounds.starts.map((name) => ({
      name,
      state: { nodes: REGISTER_SEARCH_STARTS[name]!(), spent: { proposals: 0, faults: 0 } },
    })),
    depth: bounds.depth,
    fingerprint,
    stepsOf: ({ nodes, spent }) =>
      movesOf(nodes)
        .filter(({ spends }) => spends === null || spent[spends] < bounds[spends])
        .map((move) => ({ name: move.name, make: () => take({ nodes, spent }, move, alter) })),
    broken: (before, { nodes }) => brokenOfNodes(before.nodes, nodes),
  })
}

function take({ nodes, spent }: Visited, move: RegisterMove, alter: Alter): Visited {
  const { spends } = move
  const left = spends === null ? spent : { ...spent, [spends]: spent[spends] + 1 }
  return { nodes: alter(move.make(nodes), move), spent: left }
}

function movesOf(nodes: ArbiterNodes): readonly RegisterMove[] {
  const arrivals = [...nodes.wire].map(([which, { from, to, message }]): RegisterMove => {
    return { name: `${message.m} ${from}>${to}`, spends: null, make: (now) => heard(now, which, to) }
  })
  return [...arrivals, ...NODES.flatMap((node) => movesOfNode(nodes, node))]
}

/** If a message changes nothing, the state before its arrival is returned, because it is already known. */
function heard(nodes: ArbiterNodes, which: string, to: NodeId): ArbiterNodes {
  const after = arrive(nodes, which)
  const silent = stateOf(after, to) === stateOf(nodes, to) && after.wire.size < nodes.wire.size
  return silent ? nodes : after
}

function movesOfNode(nodes: ArbiterNodes, node: NodeId): readonly RegisterMove[] {
  const { votingStatus, proposal, decided, seat } = stateOf(nodes, node)
  const moves: RegisterMove[] = [{ name: `${node} restarts`, spends: 'faults', make: (now) => restart(now, node) }]
  // A majority may not know what an old copy lacks. The guarantee that nothing is lost applies when all others have answered.
  const couldVote = votingStatus.kind === 'asking' && votingStatus.told.size > 0 && seat.accepted !== null
  if (votingStatus.kind === 'asking' && !(couldVote && nodes.lost.includes(node)))
    moves.push({ name: `${node} asks all`, spends: null, make: (now) => recall(now, node) })
  if (nodes.lost.every((one) => one === node)) {
    moves.push({ name: `${node} loses its disk`, spends: 'faults', make: (now) => wipe(now, node) })
    if (nodes.copies.get(node)!.accepted !== null) {
      moves.push({ name: `${node} is put back`, spends: 'faults', make: (now) => putBack(now, node) })
    }
  }
  if (votingStatus.kind === 'asking') return moves
  if (proposal !== null) {
    return [
      ...moves,
      { name: `${node} starts its proposal again`, spends: 'proposals', make: (now) => again(now, node) },
    ]
  }
  const founds = seat.accepted === null && node === NODES[0]
  const kinds = decided === null ? ['read', ...(founds ? ['found'] : [])] : ['claim']
  const wishes = kinds.map((kind): RegisterMove => {
    return { name: `${node} wants to ${kind}`, spends: 'proposals', make: (now) => ask(now, node, kind) }
  })
  return [...moves, ...wishes]
}

/** 96 bits of a hash. Among ten million states, the chance of a collision is below one in 10^14. */
function fingerprint({ nodes, spent }: Visited): string {
  const votes = [...nodes.votes].map(([ballot, { grants, by }]) => [ballot, grants, by]).sort()
  const text = key([registerOf(nodes), votes, nodes.lost, spent])
  return hash('sha1', text, 'base64').slice(0, 16)
}
