/** AR5: before blocks are given up, says how far each node and each of their archives reach. */

import type { AuthorityClient } from '../../client/authority-client.ts'
import { Surveyor } from '../../operator/status/survey.ts'
import { oneLine } from '../../platform/text/inert.ts'

export async function sourceLines(client: AuthorityClient, cluster: string): Promise<string> {
  const urls = (await client.status(cluster)).state?.members.map(({ apiAddress }) => apiAddress) ?? []
  // The arbiter has named these addresses, so they get no token.
  const nodes = await new Surveyor().survey(urls, []).then(
    (survey) => survey.nodes,
    () => [],
  )
  const top = Math.max(0, ...nodes.map(({ answer }) => answer?.status.height ?? 0))
  if (top === 0)
    return 'No node answers this machine, so it is unknown which blocks they and their archives have: see baton status.'
  const lines = nodes.flatMap(({ node, answer }) => {
    if (answer === null) return `${node} does not answer, and may have later blocks.`
    const archives = (answer.status.history?.restoredFrom ?? []).map(({ folder, to, why }) => {
      const lost = to > top ? ` THE BLOCKS ${top + 1} TO ${to} WOULD BE LOST.` : ''
      return `  Its archive ${folder} reaches block ${to}${why === null ? '' : `, but ${why}`}.${lost}`
    })
    return [`${node} has the blocks up to ${answer.status.height}.`, ...archives]
  })
  return [...lines, `If the chain has stalled, whatever was acknowledged after block ${top} is given up.`]
    .map(oneLine)
    .join('\n')
}
