/** RG2: how a grant changes the registry. */
import { stepOf } from '../../../../base/step.ts'
import type { RegistryContext, RegistryStep } from '../messages.ts'
import { changed, eventOf, masterActed } from '../outcome.ts'
import type { FoundedRegistry, RegistryState, StoredGrant } from '../types.ts'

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
