/** Asks all nodes in reach, before the members agree on something that each node needs. */

import { nodeUrls } from '../../../client/node-urls.ts'
import { noAnswerFrom } from '../../../operator/status/ask-node.ts'
import { surveyOnce } from '../../../operator/status/survey.ts'

/** `status` is that of the node with the longest chain. @throws BatonError UNREACHABLE */
export async function surveyNodes(url: Parameters<typeof nodeUrls>[0]) {
  const urls = nodeUrls(url)
  const { asked, nodes } = await surveyOnce({ urls })
  const [status] = nodes.flatMap(({ answer }) => answer?.status ?? []).sort((a, b) => b.height - a.height)
  if (status !== undefined) return { urls, status, nodes }
  throw noAnswerFrom(asked)
}
