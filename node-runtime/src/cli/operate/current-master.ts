/** The master on which the decision of an operator depends. */
import { BatonError } from '@baton/shared/base/errors'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { AuthorityClient, ToldStatus } from '../../client/authority-client.ts'

export const masterOf = ({ generation, epoch, master }: RegistryView): string => `${generation}.${epoch} ${master}`

/** The status of a cluster that has a master. */
export async function founded(client: AuthorityClient, cluster: string): Promise<ToldStatus & { state: RegistryView }> {
  const { state, heard, nextGeneration } = await client.status(cluster)
  if (state !== null) return { state, heard }
  if (nextGeneration !== undefined) {
    throw new BatonError('NOT_ELECTABLE', `the registry of ${cluster} is empty, and not restored yet`, {
      why: 'it learns the master from the nodes when the restore ends',
      remedy: `end the restore as \`baton explain ${cluster}\` says, then repeat the command`,
    })
  }
  // An arbiter node that has just started knows no registry either. It refuses to explain, with that reason.
  await client.explain(cluster)
  throw new BatonError('NOT_ELECTABLE', `${cluster} has no master yet`, {
    why: 'the first master of a cluster is its founder, once the first nodes have reached the arbiter',
    remedy: `start the nodes that \`baton explain ${cluster}\` names, then repeat the command`,
  })
}
