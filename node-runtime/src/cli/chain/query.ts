import { BatonError } from '@baton/shared/base/errors'
import { HASH_PATTERN, type Hash } from '@baton/shared/base/ids'
import { LISTS, listPath } from '@baton/shared/core/ledger/built-in/lists'
import { OWNED_QUERIES } from '@baton/shared/core/ledger/owned/owned-queries'
import type { BatonClient } from '../../client/baton-client.ts'
import { envelopeIn, open } from '../../client/sealed/envelope.ts'
import { noSuchAsset } from '../../client/typed-reads.ts'
import { type Opener, withOpened } from '../../ledger-tools/opened.ts'
import { saidEffects, saidOwnerChanges } from '../../ledger-tools/said-effects.ts'
import { print, printJson, printWarning } from '../../platform/program/command-io.ts'
import { amountsIn, tellAmounts } from './amounts.ts'
import type { Options } from './commands.ts'
import { openerOf, prove, type ReadOptions, withReadingClient } from './proving.ts'

const KINDS = ['record', 'history', 'account', 'minter', 'transaction', ...LISTS, ...Object.keys(OWNED_QUERIES)]

/** @throws BatonError BAD_REQUEST, UNREACHABLE, NOT_FOUND when the key has no value, PROOF_INVALID */
export async function query(
  kind: string,
  key: string,
  options: ReadOptions & Pick<Options['query'], 'after' | 'count'>,
): Promise<void> {
  if (!KINDS.includes(kind) && options.application === undefined) {
    throw new BatonError('BAD_REQUEST', `"${kind}" cannot be queried`, { remedy: `choose from: ${KINDS.join(', ')}` })
  }
  const { after, count: limit } = options
  const list = LISTS.find((one) => one === kind)
  if (list === undefined && (after ?? limit) !== undefined)
    throw new BatonError('BAD_REQUEST', `--after and --count are for the lists: ${LISTS.join(', ')}`)
  const path = list === undefined ? `${kind}/${key}` : listPath(list, key, { after, limit })
  await withReadingClient(options, async (client) => {
    const opener = await openerOf(client, options)
    if (kind === 'transaction') return await showTransaction(client, key, options, opener)
    const { genesis, json } = options
    const read = await (genesis === undefined
      ? said(client(), path, kind, key)
      : proven(path, kind, key, genesis, options))
    if (kind === 'balance' && read.value === 0) await requireAsset(key.slice(key.indexOf('/') + 1), client, options)
    if (kind === 'record' && read.value !== null) await checkSealing(key, read.value, opener, options)
    const answer = opener === null ? read : { ...read, value: await withOpened(read.value, opener, key) }
    if (json) printJson(answer)
    else if (answer.value === null)
      throw new BatonError('NOT_FOUND', `there is no ${kind} ${key} at height ${answer.height}`, {
        why: 'the ledger has no entry under that name',
      })
    else print(JSON.stringify(answer.value, null, 2))
    if (list !== undefined && !json)
      process.stderr.write(
        `The page shows height ${answer.height}. No proof shows that the node has left nothing out.\n`,
      )
    await tellAmounts(client, amountsIn(kind, key, answer.value), options)
  })
}

/** A script must not take a sealed value for the text. @throws SealError */
async function checkSealing(key: string, record: unknown, opener: Opener | null, options: ReadOptions): Promise<void> {
  const { value } = Object(record) as { readonly value?: unknown }
  if (typeof value !== 'string') return
  const isSealed = envelopeIn(value) !== null
  if (opener === null) {
    if (isSealed && !options.json) process.stderr.write('the value is sealed: a reader opens it with --reading-key\n')
  } else if (isSealed) await open({ genesis: opener.genesis, key }, value, opener.keys)
  else printWarning('the value is not sealed: every member reads it', options)
}

/** The ledger has the balance 0 for every name. */
async function requireAsset(asset: string, client: () => BatonClient, options: ReadOptions) {
  const { save: _, genesis, ...reading } = options
  const { value } = await (genesis === undefined
    ? client().query(`asset/${asset}`)
    : prove({ query: `asset/${asset}` }, genesis, { ...reading, json: true }))
  if (value === null) throw noSuchAsset(asset)
}

async function said(client: BatonClient, path: string, kind: string, key: string) {
  const answer = await client.query(path)
  if (kind !== 'history') return answer
  return {
    ...answer,
    value: { ...(answer.value as object), ownerChanges: await saidOwnerChanges(client, key, answer.height) },
  }
}

/** Has `path`, `height` and `value` where an answer of a node has them. */
async function proven(path: string, kind: string, key: string, genesis: string, options: ReadOptions) {
  const { height, time, ...shows } = await prove(
    kind === 'history' ? { history: key } : { query: path },
    genesis,
    options,
  )
  return { path, height, time, value: kind === 'history' ? shows : shows.value }
}

/** Whether it is decided, waits for a block, or is unknown; and what a decided one did. */
async function showTransaction(
  client: () => BatonClient,
  text: string,
  options: ReadOptions,
  opener: Opener | null,
): Promise<void> {
  if (!HASH_PATTERN.test(text)) throw new BatonError('BAD_REQUEST', `"${text}" is not a transaction id: 64 hex digits`)
  const id = text as Hash
  const { genesis, json } = options
  const reading = genesis === undefined ? saidTransaction(client(), id) : prove({ transaction: id }, genesis, options)
  const answer = await reading.catch((error: unknown) => {
    // Only the node that has no such transaction says `state`.
    if (
      error instanceof BatonError &&
      error.code === 'NOT_FOUND' &&
      (genesis === undefined || 'state' in error.details)
    )
      return null
    throw error
  })
  if (answer !== null) {
    const shown = opener === null ? answer : await withOpened(answer, opener)
    const { height, index, transaction, receipt, effects } = shown as Readonly<Record<string, unknown>>
    if (json) return printJson({ state: 'decided', ...shown })
    print(JSON.stringify({ state: 'decided', height, index, transaction, receipt, effects }, null, 2))
    const refused = Object(receipt).ok === false ? 'refused: ' : ''
    const amounts = amountsIn('transaction', id, shown).map((one) => ({ ...one, kind: `${refused}${one.kind}` }))
    return tellAmounts(client, amounts, options)
  }
  // Another node may know more.
  const state = await client().transactionState(id)
  if (state === 'unknown') {
    throw new BatonError('NOT_FOUND', `no node that was asked has transaction ${id}`, {
      remedy: 'if it was submitted, submit the same bytes again: it executes once',
      details: { state },
    })
  }
  if (genesis !== undefined) {
    throw new BatonError('NOT_FOUND', `transaction ${id} cannot be proven yet: a node says that it is ${state}`, {
      remedy: 'ask again in a moment',
      details: { state },
    })
  }
  if (json) printJson({ state, id })
  else print(state === 'waiting' ? `transaction ${id} waits for a block` : `transaction ${id} is decided`)
}

async function saidTransaction(client: BatonClient, id: Hash): Promise<object> {
  const answer = (await client.transaction(id)) as Parameters<typeof saidEffects>[1]
  return { ...answer, effects: await saidEffects(client, answer) }
}
