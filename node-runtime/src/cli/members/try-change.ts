/** MB62: the dry run by what the given nodes see. No other node is asked, because the member that is to be ejected could answer with lies. */

import { setTimeout as pause } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { ClusterId } from '@baton/shared/base/ids'
import { listOf } from '@baton/shared/base/json-text'
import * as z from 'zod'
import { apiCredentials } from '../../client/api-credentials.ts'
import { nodeUrls } from '../../client/node-urls.ts'
import { Sources } from '../../operator/console/local/sources.ts'
import type { Proposal } from '../../operator/network/changes/change-file.ts'
import { type DryRun, dryRun } from '../../operator/network/changes/dry-run.ts'
import { printWarning } from '../../platform/program/command-io.ts'
import type { NodeOptions } from './nodes.ts'

/** A node knows of the late votes for a block after at most five seconds (AV1, AV2). */
const LATE_VOTES_MS = 6_000
const PAUSE_MS = 200

const voteSchema = z.object({ cluster: id.clusterId, signed: z.boolean(), late: z.boolean().optional() })
const summariesSchema = z.object({ blocks: listOf(z.object({ height: id.count, votes: listOf(voteSchema) })) })

/** @throws BatonError UNREACHABLE; BAD_REQUEST for a removal before the first block */
export async function tryChange(proposal: Proposal, { url, json }: Pick<NodeOptions, 'url' | 'json'>): Promise<DryRun> {
  const given = { urls: nodeUrls(url), credentials: apiCredentials(), onlyGiven: true }
  const sources = new Sources({ ...given, authorityUrl: null, tokens: [] })
  try {
    const unheard = proposal.change.what.kind === 'remove' ? await askUnheard(sources) : []
    const tried = dryRun(await sources.look(), proposal, unheard)
    for (const warning of tried.refusal === null ? tried.warnings : []) printWarning(warning, { json })
    return tried
  } finally {
    await sources.close()
  }
}

/** The voters that are not known to have voted for the newest block. */
async function askUnheard(sources: Sources): Promise<readonly ClusterId[]> {
  const end = performance.now() + LATE_VOTES_MS
  const summary = async (to = '') => {
    const [block] = summariesSchema.parse(await sources.read(`/v1/blocks/summaries?limit=1${to}`)).blocks
    if (block !== undefined) return block
    throw new BatonError('BAD_REQUEST', 'the node has no block yet, so no member can be seen to vote', {
      why: 'a member is removed only while the remaining members are seen to make blocks',
      remedy: 'repeat the command after the first block; `baton status` shows which members the chain waits for',
    })
  }
  let block = await summary()
  while (block.votes.some(({ signed, late }) => !signed && late === undefined) && performance.now() < end) {
    await pause(PAUSE_MS)
    block = await summary(`&to=${block.height}`)
  }
  return block.votes.flatMap(({ cluster, signed, late }) => (signed || late === true ? [] : cluster))
}
