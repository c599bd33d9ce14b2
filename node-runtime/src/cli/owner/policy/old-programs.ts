/** ID8: a program before 0.5.0 frees no place, so it would ignore the revocations that take the freed ones. */

import { BatonError } from '@baton/shared/base/errors'
import type { Surveyed } from '../../../operator/status/survey.ts'
import { surveyNodes } from '../rules/survey-nodes.ts'

const FREES_PLACES = /^(0\.([5-9]|\d\d)|[1-9])/

/** @throws BatonError BAD_REQUEST, UNREACHABLE */
export async function requireNewPrograms(url: readonly string[] | undefined, yes = false): Promise<void> {
  const why =
    url === undefined ? 'only a node knows which versions run: give --url' : whyOld((await surveyNodes(url)).nodes, yes)
  if (why === null) return
  throw new BatonError('BAD_REQUEST', `no place is freed: ${why}`, {
    why: 'a program before 0.5.0 would ignore revocations that take the freed places',
    remedy: 'upgrade the control plane, all nodes and all relays first',
  })
}

/** A node whose API is closed to this host is known by what it has told its peers. `yes` accepts nodes that do not answer, but no old program. */
export function whyOld(nodes: readonly Pick<Surveyed, 'node' | 'answer' | 'linked'>[], yes = false): string | null {
  for (const { node, answer } of nodes) {
    const versions = answer === null ? [] : [answer.status.version, ...Object.keys(answer.status.peers.programs)]
    const old = versions.find((version) => !FREES_PLACES.test(version))
    if (old !== undefined) return `${node} or one of its peers runs version ${old}`
  }
  const silent = nodes.find(({ answer, linked }) => answer === null && linked === null)
  if (silent === undefined || yes) return null
  return `the version of ${silent.node} is unknown, because it does not answer. If it is upgraded or gone for good, add --yes`
}
