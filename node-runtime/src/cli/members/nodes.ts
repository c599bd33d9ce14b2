/** What the commands about members ask of nodes. */

import { setTimeout as pause } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { newestSet } from '@baton/shared/formats/members/member-list'
import type { MembersAnswer } from '../../api/node-service.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { factsOf } from '../../client/chain-facts.ts'
import { withNetwork } from '../../client/with-network.ts'
import type { OutputOptions } from '../../platform/program/command-io.ts'
import { type KnownNotices, verifiedNotices } from '../../setup/identity/known-notices.ts'

export interface NodeOptions extends OutputOptions {
  readonly url?: readonly string[]
  readonly genesis: string
}

export interface Asked extends KnownNotices {
  /** Not verified, but its newest set is that of `trust.members`. */
  readonly answer: MembersAnswer
}

/** Long enough to outlast a switch, short enough for a person who waits. */
const RETRY_MS = 15_000
const PAUSE_MS = 200

/** @throws BatonError GENESIS_INVALID for a node of another network; PROTOCOL_VERSION for an old one; UNREACHABLE */
export async function withNodes<Done>(
  { url, refusesStale }: Pick<NodeOptions, 'url'> & { readonly refusesStale?: true },
  genesis: Genesis | null,
  work: (client: BatonClient) => Promise<Done>,
): Promise<Done> {
  const known = genesis === null ? {} : { genesis }
  // A change can be prepared while the chain stands: the ledger checks it again.
  const reading = refusesStale ? {} : { allowStale: true }
  return withNetwork({ url, ...known, ...reading, retryForMs: RETRY_MS }, async (client) => {
    const status = await client.status()
    if (factsOf(status, genesis).genesis !== status.genesis) {
      throw new BatonError('GENESIS_INVALID', `${status.node} runs another network than that of --genesis`, {
        why: 'the node has another genesis',
        remedy: 'give --url of a node of this network, or --genesis of that one',
      })
    }
    return await work(client)
  })
}

/**
 * The members, verified from genesis. A change is proven one block after its own, which this waits for.
 * @param least number of a change that is known to be made
 * @throws BatonError PROOF_INVALID, UNREACHABLE
 */
export async function askMembers(client: BatonClient, genesis: Genesis, least = 0): Promise<Asked> {
  const end = performance.now() + RETRY_MS
  for (;;) {
    const answer = await client.members()
    const known = await verifiedNotices(genesis, (await client.provenMembers()).notices)
    const set = newestSet(known.trust.members)
    if (set.hash === answer.set.hash && set.number >= least) return { ...known, answer: { ...answer, set } }
    if (performance.now() > end) {
      throw new BatonError('PROOF_INVALID', `the node does not prove change ${set.number + 1} of the members`, {
        remedy: 'see whether the chain moves, with `baton status`. If it does, ask another node',
      })
    }
    await pause(PAUSE_MS)
  }
}

/** @throws BatonError BAD_REQUEST before version 3 of the ledger rules */
export async function requireChangeable(client: BatonClient): Promise<void> {
  const { rules } = await client.chainFacts()
  if (rules >= 3) return
  throw new BatonError(
    'BAD_REQUEST',
    `the network has version ${rules} of the ledger rules, and a change needs version 3`,
    {
      remedy: 'upgrade all nodes and the control plane, and let the members vote: baton rules vote 3',
    },
  )
}
