/** RG2: creates the cluster from genesis, and registers its nodes. */
import type { Generation, Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { stepOf } from '../../../../base/step.ts'
import type { RegistryInput, RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import type { Created, RegisteredNode, RegistryState, UnfoundedRegistry } from '../types.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>

/** Changes the registry from `absent` to `unfounded`. */
export function create(state: RegistryState, input: Input<'create'>): RegistryStep {
  const registry: UnfoundedRegistry = {
    status: 'unfounded',
    network: input.network,
    cluster: input.cluster,
    founder: input.founder,
    policy: input.policy,
    generation: 0 as Generation,
    version: 0 as Version,
    nodes: new Map(),
    bars: [],
    quarantine: [],
    acknowledged: new Map(),
    frozen: null,
    restore: null,
  }
  return stepOf(
    { ...state, registry },
    {
      write: [{ kind: 'cluster', registry }],
      events: [eventOf('created', registry, { who: input.founder, why: 'named as founder in genesis' })],
    },
  )
}

/** Registers a node, or updates what is recorded about it. Each change raises the version (RG1). */
export function registerNode<Known extends Created>(
  state: RegistryState & { readonly registry: Known },
  registered: RegisteredNode,
): RegistryStep & { readonly state: RegistryState & { readonly registry: Known } } {
  const known = state.registry.nodes.get(registered.node)
  if (known !== undefined && sameRegistration(known, registered)) return stepOf(state)
  if (known === undefined && state.registry.nodes.size >= LIMITS.nodesPerCluster) {
    const why = `the cluster already has ${LIMITS.nodesPerCluster} nodes, the most that are allowed`
    return stepOf(state, { rejected: { code: 'UNKNOWN_NODE', why } })
  }
  const registry: Known = {
    ...state.registry,
    version: (state.registry.version + 1) as Version,
    nodes: new Map(state.registry.nodes).set(registered.node, registered),
  }
  const { write, send } = changed(registry)
  const { certificate: _, ...shown } = registered
  const kind = known === undefined ? 'member-added' : 'member-changed'
  const about = {
    who: registered.node,
    why: 'its certificate was verified up to the owner key',
    evidence: { kind: 'session', member: shown },
  } as const
  const next = { ...state, registry }
  return stepOf(next, {
    write: [{ kind: 'node', registered }, write],
    send: [send],
    events: [eventOf(kind, registry, about)],
  })
}

const SHOWN: readonly (keyof RegisteredNode)[] = [
  'node',
  'site',
  'certificate',
  'key',
  'expiresAt',
  'peerAddress',
  'apiAddress',
  'priority',
  'noFailover',
  'revoked',
]

export function sameRegistration(a: RegisteredNode, b: RegisteredNode): boolean {
  return SHOWN.every((field) => a[field] === b[field])
}
