/** The master on which the decision of an operator depends. */
import { BatonError } from '@baton/shared/errors'
import type { RegistryView } from '@baton/shared/protocol/registry-view'
import type { AuthorityClient } from '../../client/authority-client.ts'

export const masterOf = ({ generation, epoch, master }: RegistryView): string => `${generation}.${epoch} ${master}`

export async function founded(client: AuthorityClient, cluster: string): Promise<RegistryView> {
  const { state } = await client.status(cluster)
  if (state !== null) return state
  throw new BatonError('NOT_ELECTABLE', `${cluster} has no master yet: the founder named in genesis has not registered`)
}
