/** Tells whoever waits for transactions why they wait: the chain has stalled, or no node answers. */

import { BatonError } from '@baton/shared/base/errors'
import { lacksResult } from '@baton/shared/core/chain/state/first-block'
import type { BatonClient } from '../../client/baton-client.ts'
import { retryableCode } from '../../client/retry.ts'
import { oneLine } from '../../platform/text/inert.ts'
import type { Tally } from './tally.ts'

type StatusClient = Pick<BatonClient, 'status'>

const LOOK_MS = 2_000
/** Time to get past nodes that refuse the connection, to one that answers. */
const ROUND_MS = 1_000

/** While no transaction gets into a block, writes one line each time that the chain stalls or the nodes fall silent. @returns ends the watch */
export function watchChain(client: StatusClient, tally: Tally, write: (text: string) => void): () => void {
  let before = -1
  let ended = false
  let told: 'stall' | 'silence' | null = null
  const decided = () => tally.executed + tally.refused
  const tell = (trouble: typeof told, text: string): void => {
    if (ended || decided() !== before || told === trouble) return
    told = trouble
    write(`${oneLine(text)}\n`)
  }
  const ask = async (): Promise<void> => {
    try {
      const why = (await client.status({ retryForMs: told === 'silence' ? ROUND_MS : LOOK_MS })).chain.stands?.why
      if (why === undefined) told = null
      else tell('stall', `the transactions wait, because the chain has stalled: ${why}`)
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'UNREACHABLE') return
      tell('silence', `no node answers, and each request is tried again until --retry-for is over: ${error.message}`)
    }
  }
  const look = async (): Promise<void> => {
    if (decided() === before) await ask()
    else [before, told] = [decided(), null]
    if (!ended) timer = setTimeout(() => void look(), LOOK_MS)
  }
  let timer = setTimeout(() => void look(), LOOK_MS)
  return () => {
    ended = true
    clearTimeout(timer)
  }
}

/**
 * The error with which a submission ends when outcomes are unknown. If the chain has stalled, that is the reason, and not the node that took too long.
 * @param goOn how to continue. The advice of the node, to send it again, is about the same bytes: for a file it could mean paying twice
 */
export async function withChain(error: unknown, client: StatusClient, goOn: string): Promise<unknown> {
  if (!(error instanceof BatonError) || !retryableCode(error.code) || error.code.startsWith('STORAGE')) return error
  if (lacksResult(error)) {
    const remedy = `read its result with: baton query transaction ${error.details.id} --archive FOLDER --genesis genesis.json. Then remove its line, and ${goOn}`
    return new BatonError(error.code, error.message, {
      why: 'the nodes have dropped its block',
      remedy,
      details: error.details,
    })
  }
  const why = await whyStalled(client)
  const { code, message, details } = error
  if (why === null) {
    return details.id === undefined
      ? error
      : new BatonError(code, message, { remedy: `when the network answers, ${goOn}`, details, cause: error })
  }
  return new BatonError(code, `the transactions were not confirmed, because the chain has stalled: ${why}`, {
    remedy: `follow the advice of baton status, then ${goOn}`,
    details,
    cause: error,
  })
}

async function whyStalled(client: StatusClient): Promise<string | null> {
  try {
    return (await client.status({ retryForMs: ROUND_MS })).chain.stands?.why ?? null
  } catch {
    return null
  }
}
