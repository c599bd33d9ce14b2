/** RG2: how a grant changes the registry, and the first grant to the founder. */
import type { Epoch, Generation, Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { RegistryContext, RegistryStep } from '../messages.ts'
import { changed, eventOf, masterActed } from '../outcome.ts'
import { NO_SWITCHES } from '../planner/limits.ts'
import type {
  FoundedRegistry,
  Recovery,
  RegisteredNode,
  RegistryState,
  StoredGrant,
  UnfoundedRegistry,
} from '../types.ts'

/** Changes the registry from `unfounded` to `founded`: the founder becomes master of epoch 1, alone in the sync set (RG2). */
export function found(
  state: RegistryState & { readonly registry: UnfoundedRegistry },
  registered: RegisteredNode,
  nonce: string,
  context: RegistryContext,
): RegistryStep {
  const { generation } = state.registry
  const version = (state.registry.version + 1) as Version
  // A later generation without a founder means that the registry was lost and restored: the cluster may have had masters before (RG8).
  const recovery = generation === 0 ? null : NOTHING_CLEAN
  const grant: StoredGrant = {
    generation,
    epoch: 1 as Epoch,
    version,
    node: registered.node,
    syncSet: [registered.node],
    recovering: recovery !== null,
    coming: null,
    nonce,
    issuedAt: context.wallClock,
    certificate: registered.certificate,
  }
  const registry: FoundedRegistry = {
    ...state.registry,
    status: 'founded',
    ...replacedByGrant(grant),
    recovery,
    orders: [],
    ordersSeen: [],
    pause: null,
    switches: NO_SWITCHES,
  }
  return granted(state, registry, grant, 'the founder named in genesis registers for the first time', context)
}

/** A recovery that no log can end early. */
const NOTHING_CLEAN: Recovery = {
  lastClean: { token: { generation: 0 as Generation, epoch: 0 as Epoch }, syncSet: [] },
}

type ReplacedByGrant =
  | 'epoch'
  | 'version'
  | 'master'
  | 'syncSet'
  | 'coming'
  | 'syncSetVersion'
  | 'lastGrant'
  | 'reshape'
  | 'fenced'
  | 'dataLoss'
  | 'switchover'

/** The parts of the registry that every grant replaces. The words of operators about the previous token end with it. */
export function replacedByGrant(grant: StoredGrant): Pick<FoundedRegistry, ReplacedByGrant> {
  const { epoch, version, node, syncSet, coming } = grant
  const unsaid = { fenced: null, dataLoss: null, switchover: null }
  return {
    epoch,
    version,
    master: node,
    syncSet,
    syncSetVersion: version,
    coming,
    lastGrant: grant,
    reshape: null,
    ...unsaid,
  }
}

/** Records a new token, and sends it to the sessions and to the directory (NW2). */
export function granted(
  state: RegistryState,
  registry: FoundedRegistry,
  grant: StoredGrant,
  why: string,
  context: RegistryContext,
  evidence?: Parameters<typeof eventOf>[2]['evidence'],
): RegistryStep {
  const { write, send } = changed(registry)
  const heard = masterActed({ ...state, registry }, context.now)
  const about = { who: grant.node, why, ...(evidence === undefined ? {} : { evidence }) }
  return stepOf(
    { ...heard, hearing: { ...heard.hearing, grantedAt: context.now } },
    {
      write: [{ kind: 'grant', grant }, write],
      send: [send, { kind: 'directory', grant }],
      events: [eventOf('granted', registry, about)],
    },
  )
}
