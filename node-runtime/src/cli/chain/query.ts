import { OWNED_QUERIES } from '@baton/shared/core/ledger/owned/owned-queries'
import { BatonError } from '@baton/shared/errors'
import { HASH_PATTERN, type Hash } from '@baton/shared/ids'
import { BatonClient } from '../../client/baton-client.ts'
import { type OutputOptions, print, printJson } from '../../program/command-io.ts'
import { apiCredentials } from '../api-credentials.ts'
import { nodeUrls } from '../node-urls.ts'

const KINDS = ['record', 'history', 'account', 'minter', 'transaction', ...Object.keys(OWNED_QUERIES)]

export interface ReadOptions extends OutputOptions {
  readonly url?: readonly string[]
}

/** Long enough to outlast a switch, short enough for a person who waits. */
export const READ_RETRY_MS = 5_000

/** @throws BatonError BAD_REQUEST, UNREACHABLE, NOT_FOUND when the key has no value */
export async function query(kind: string, key: string, { url, json }: ReadOptions): Promise<void> {
  if (!KINDS.includes(kind)) {
    throw new BatonError('BAD_REQUEST', `"${kind}" cannot be queried`, { remedy: `choose from: ${KINDS.join(', ')}` })
  }
  const client = new BatonClient({ ...apiCredentials(), urls: nodeUrls(url), retryForMs: READ_RETRY_MS })
  try {
    if (kind === 'transaction') return await showTransaction(client, key, json)
    const answer = await client.query(`${kind}/${key}`)
    if (json) printJson(answer)
    else if (answer.value === null)
      throw new BatonError('NOT_FOUND', `there is no ${kind} ${key} at height ${answer.height}`)
    else print(JSON.stringify(answer.value, null, 2))
  } finally {
    await client.close()
  }
}

/** Whether it is decided, waits for a block, or is unknown; and what a decided one did. */
async function showTransaction(client: BatonClient, id: string, json = false): Promise<void> {
  if (!HASH_PATTERN.test(id)) throw new BatonError('BAD_REQUEST', `"${id}" is not a transaction id: 64 hex digits`)
  const answer = (await client.transaction(id as Hash).catch((error: unknown) => {
    if (error instanceof BatonError && error.code === 'NOT_FOUND') return null
    throw error
  })) as Readonly<Record<string, unknown>> | null
  if (answer !== null) {
    const { height, index, transaction, receipt } = answer
    if (json) return printJson(answer)
    return print(JSON.stringify({ state: 'decided', height, index, transaction, receipt }, null, 2))
  }
  // Another node may know more.
  const state = await client.transactionState(id as Hash)
  if (state === 'unknown') {
    throw new BatonError('NOT_FOUND', `no node that was asked has transaction ${id}`, {
      remedy: 'if it was submitted, submit the same bytes again: it executes once',
      details: { state },
    })
  }
  if (json) printJson({ state, id })
  else print(state === 'waiting' ? `transaction ${id} waits for a block` : `transaction ${id} is decided`)
}
