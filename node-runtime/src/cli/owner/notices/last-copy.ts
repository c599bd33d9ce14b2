/** RT10: a revoked node serves nobody, so its revocation asks the rule on the last copy. */

import { BatonError } from '@baton/shared/base/errors'
import { atStake, describeSpans, isConsented, type Span } from '@baton/shared/core/chain/retention/inventory'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { type Surveyed, surveyOnce } from '../../../operator/status/survey.ts'
import { type OutputOptions, printWarning } from '../../../platform/program/command-io.ts'
import type { ListedNode } from '../../../setup/identity/identity-client.ts'
import { heightsWord } from '../../give-up.ts'
import { namedUrls } from '../../source-options.ts'

/** Judges by the nodes that answer: a stolen key must be revocable from any machine. @throws BatonError BAD_REQUEST */
export async function requireOtherCopies(
  { network, clusters }: Genesis,
  nodes: readonly ListedNode[],
  isGoing: (node: ListedNode) => boolean,
  options: OutputOptions & { readonly giveUp?: Span },
): Promise<void> {
  const going = nodes.filter((node) => isGoing(node) && !node.revoked)
  if (going.length === 0) return
  const addresses = nodes.map(({ apiAddress }) => apiAddress)
  const surveyed = await surveyOnce({ urls: namedUrls(), network }, addresses).then(
    ({ nodes }) => nodes,
    () => [],
  )
  const goes = ({ node }: { readonly node: string }) => going.some((one) => one.node === node)
  const staying = surveyed.filter((one) => !goes(one)).flatMap(spansOf)
  const top = Math.max(0, ...staying.map(({ to }) => to))
  // A master that runs hands its last blocks over before it goes.
  const stake = surveyed
    .filter(goes)
    .flatMap(spansOf)
    .flatMap(({ from, to }) => atStake({ from, to: Math.min(to, top) }, staying))
  const syncSet = nodes.filter(({ role }) => role !== 'ordinary')
  if (clusters.length === 1 && syncSet.length > 0 && syncSet.every((one) => goes(one) && one.session !== 'open'))
    stake.push({ from: top + 1, to: Infinity })
  if (!surveyed.some((one) => goes(one) && one.answer !== null) || staying.length === 0)
    printWarning(
      'not all nodes answer this machine, so keep the data folder and the archive until baton status shows the whole chain without them',
      options,
    )
  if (isConsented(stake, options.giveUp)) return
  const names = going.map(({ node }) => node).join(', ')
  throw new BatonError('BAD_REQUEST', `only ${names} may have the blocks ${describeSpans(stake)}: nothing was done`, {
    why: 'no node takes blocks from a revoked one',
    remedy: `let another node fetch or archive them first: docs/storage/copies.md. If that cannot wait, keep its folders, and add --give-up ${heightsWord(stake)}`,
  })
}

function spansOf({ answer }: Surveyed): readonly Span[] {
  if (answer === null) return []
  const { blocks, height, history } = answer.status
  return [{ from: Math.max(1, blocks.first), to: height }, history?.archived ?? []].flat()
}
