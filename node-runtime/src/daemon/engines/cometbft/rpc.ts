/** Asks a CometBFT node how far it is. */

import https from 'node:https'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import type { SignedChain } from '@baton/shared/core/mastership/signer/sign-gate'
import { z } from 'zod'
import { http } from '../../../platform/http/node-http.ts'
import { wholeAnswer } from '../../../platform/http/whole-answer.ts'
import { USER_AGENT } from '../../../platform/program/version.ts'
import { jsonIn } from '../../../platform/text/json-in.ts'

const TIMEOUT_MS = 2_000
const height = z.coerce.number().pipe(z.int().min(0))
const statusSchema = z.object({
  result: z.object({
    node_info: z.object({ network: z.string() }),
    sync_info: z.object({
      earliest_block_height: height,
      latest_block_height: height,
      latest_block_time: z.string(),
      catching_up: z.boolean(),
    }),
    validator_info: z.object({ address: z.string() }),
  }),
})
/** A peer that has just connected has no state yet. */
const peerSchema = z.object({
  node_address: z.string().default(''),
  peer_state: z.object({ round_state: z.object({ height }) }).nullish(),
})
const consensusSchema = z.object({
  result: z.object({
    round_state: z.object({ height }),
    peers: z.array(peerSchema).nullable(),
  }),
})

/** A chain without blocks leaves its height out. */
const applicationSchema = z.object({
  result: z.object({
    response: z.object({ last_block_height: height.default(0), last_block_app_hash: z.string().nullish() }),
  }),
})
const commitSchema = z.object({
  result: z.object({
    signed_header: z.object({
      header: z.object({ evidence_hash: z.string() }),
      commit: z.object({ signatures: z.array(z.object({ block_id_flag: z.int(), validator_address: z.string() })) }),
    }),
  }),
})
const several = z.array(z.object({ address: z.string() })).nullish()
/** Two votes of one validator, or an attack on a light client by several. Version 1.0 has renamed their list. */
const proofSchema = z.object({
  type: z.string(),
  value: z.object({
    vote_a: z.object({ validator_address: z.string() }).optional(),
    ByzantineValidators: several,
    byzantine_validators: several,
  }),
})
const blockSchema = z.object({
  result: z.object({ block: z.object({ evidence: z.object({ evidence: z.array(proofSchema).nullable() }) }) }),
})
const genesisSchema = z.object({ result: z.object({ genesis: z.object({ initial_height: height }) }) })
/** The SHA-256 of nothing. */
const NO_EVIDENCE = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855'
const validatorsSchema = z.object({ result: z.object({ total: z.coerce.number() }) })
const validatorSchema = z.object({ address: z.string(), voting_power: z.coerce.number().default(0) })
const setSchema = z.object({ result: z.object({ total: z.coerce.number(), validators: z.array(validatorSchema) }) })
/** CometBFT's limits: 100 validators on a page, and 10,000 in a set. */
const SET_PAGE = 100
const SET_PAGES_MAX = 100
const querySchema = z.object({ result: z.object({ response: z.object({ value: z.string().nullish() }) }) })
const stepSchema = z.object({ result: z.object({ round_state: z.object({ 'height/round/step': z.string() }) }) })
/** Round 0, and the step NewHeight or NewRound. */
const BEFORE_PROPOSAL = /\/0\/([12])$/
/** Of a validator without a vote in the commit. */
const ABSENT = 1
/** A validator that has signed nothing in so many blocks counts as one that does not sign. */
const LOOK_BACK = 10

export interface ChainStatus {
  readonly chain: string
  /** The node has no older blocks. */
  readonly earliest: number
  readonly height: number
  /** The date of the last block, in Unix ms. */
  readonly date: number
  readonly catchingUp: boolean
  /** The address of the node's own key. */
  readonly validator: string
}

/** @throws Error when the node does not answer */
export async function statusOf(url: string): Promise<ChainStatus> {
  const { result } = statusSchema.parse(await get(`${url}/status`))
  const { earliest_block_height: earliest, latest_block_height: height, catching_up: catchingUp } = result.sync_info
  const date = Date.parse(result.sync_info.latest_block_time)
  return {
    chain: result.node_info.network,
    earliest,
    height,
    date,
    catchingUp,
    validator: result.validator_info.address,
  }
}

/** The last block that the node's own application has executed, and its hash after it. @throws Error when the node does not answer */
export async function resultOf(url: string): Promise<{ readonly height: number; readonly result: string }> {
  const { response } = applicationSchema.parse(await get(`${url}/abci_info`)).result
  return {
    height: response.last_block_height,
    result: Buffer.from(response.last_block_app_hash ?? '', 'base64').toString('hex'),
  }
}

/** The height before the one that the node works on: a chain need not begin at 1. @throws Error when the node does not answer */
export async function decidedHeight(url: string): Promise<number> {
  const { height } = await resultOf(url)
  return height > 0 ? height : genesisSchema.parse(await get(`${url}/genesis`)).result.genesis.initial_height - 1
}

export interface Consensus {
  /** The height that the node works on. */
  readonly own: number
  /** Those that its peers claim, as far as they have said them. */
  readonly claimed: readonly number[]
  readonly peerIds: readonly string[]
}

/** The node answers only between two steps of its consensus, so not while it executes a block. @throws Error when the node does not answer */
export async function consensusOf(url: string): Promise<Consensus> {
  const { round_state, peers } = consensusSchema.parse(await get(`${url}/dump_consensus_state`)).result
  return {
    own: round_state.height,
    claimed: (peers ?? []).map(({ peer_state }) => peer_state?.round_state.height ?? 0).filter((claim) => claim > 0),
    peerIds: (peers ?? []).map(({ node_address }) => node_address.split('@')[0]!).filter((id) => id !== ''),
  }
}

/** Whether a question has failed because its answer took too long. */
export function isLate(error: unknown): boolean {
  return (error as Error).name === 'AbortError'
}

/**
 * Uses only what a node answers while it waits for its signer: its application and blocks, and nothing of its consensus.
 * @param earliest the node has no older blocks: after state sync or pruning, or in a chain that does not begin at 1
 * @throws Error when the node does not answer
 */
export async function signedBy(url: string, address: string, earliest: number): Promise<SignedChain> {
  // First, so that the date is of no later block than `height`.
  const stored = await statusOf(url)
  const { height } = await resultOf(url)
  const date = stored.height <= height ? stored.date : 0
  for (let at = height; at > Math.max(0, earliest - 1, height - LOOK_BACK); at--) {
    if ((await commitAt(url, at)).signers.includes(address)) return { height, date, signed: at }
  }
  return { height, date, signed: 0 }
}

/** `signers`: addresses of the validators whose votes are in the commit of this block. @throws Error when the node does not answer */
export async function commitAt(
  url: string,
  at: number,
): Promise<{ readonly signers: readonly string[]; readonly hasEvidence: boolean }> {
  const { header, commit } = commitSchema.parse(await get(`${url}/commit?height=${at}`)).result.signed_header
  const signers = commit.signatures
    .filter((each) => each.block_id_flag !== ABSENT)
    .map((each) => each.validator_address)
  return { signers, hasEvidence: header.evidence_hash !== NO_EVIDENCE }
}

/** A proof that the chain has accepted in the block at `height`. */
export interface Misconduct {
  readonly height: number
  readonly type: string
  readonly validators: readonly string[]
}

/** @throws Error when the node does not answer */
export async function evidenceAt(url: string, height: number): Promise<readonly Misconduct[]> {
  const { evidence } = blockSchema.parse(await get(`${url}/block?height=${height}`)).result.block.evidence
  return (evidence ?? []).map(({ type, value }) => {
    const listed = (value.ByzantineValidators ?? value.byzantine_validators ?? []).map(({ address }) => address)
    return { height, type, validators: value.vote_a === undefined ? listed : [value.vote_a.validator_address] }
  })
}

/** Whether the chain has no other validator. @throws Error when the node does not answer */
export async function isAlone(url: string): Promise<boolean> {
  const { result } = validatorsSchema.parse(await get(`${url}/validators?per_page=1`))
  return result.total === 1
}

/** Whether the validator is in the set for the next block. @throws Error when the node does not answer */
export async function isInSet(url: string, address: string): Promise<boolean> {
  for await (const one of validatorsOf(url)) if (one.address === address) return true
  return false
}

/** Whether the validator has a third of the power or more, so that no block is decided without it. @throws Error when the node does not answer */
export async function isIndispensable(url: string, address: string): Promise<boolean> {
  const power = { own: 0, all: 0 }
  for await (const one of validatorsOf(url)) {
    power.all += one.voting_power
    if (one.address === address) power.own = one.voting_power
  }
  return power.own > 0 && 3 * power.own >= power.all
}

async function* validatorsOf(url: string): AsyncGenerator<z.output<typeof validatorSchema>> {
  for (let page = 1; page <= SET_PAGES_MAX; page++) {
    const { result } = setSchema.parse(await get(`${url}/validators?page=${page}&per_page=${SET_PAGE}`))
    yield* result.validators
    if (page * SET_PAGE >= result.total) return
  }
}

/** A value in the store of a module of the Cosmos SDK. Empty when there is none, as in other applications. @throws Error when the node does not answer */
export async function storedValue(url: string, module: string, key: Buffer): Promise<Buffer> {
  const answer = await get(`${url}/abci_query?path=%22/store/${module}/key%22&data=0x${key.toString('hex')}`)
  return Buffer.from(querySchema.parse(answer).result.response.value ?? '', 'base64')
}

/**
 * Whether the node waits to begin the next block, as with `create_empty_blocks = false`. Null during `timeout_commit`, which also follows each start of
 * the process: only the step after it tells.
 * @throws Error when the node does not answer
 */
export async function awaitsTransactions(url: string): Promise<boolean | null> {
  const { round_state } = stepSchema.parse(await get(`${url}/consensus_state`)).result
  const step = BEFORE_PROPOSAL.exec(round_state['height/round/step'])?.[1]
  return step === '1' ? null : step === '2'
}

/** `fetch` takes more CPU time, for which a signature may have to wait. */
function get(url: string): Promise<unknown> {
  const client = url.startsWith('https:') ? https : http
  return new Promise((resolve, reject) => {
    const read = (answer: AsyncIterable<Uint8Array>) =>
      resolve(wholeAnswer(answer, READ_LIMITS.ledgerAnswerBytes).then(jsonIn))
    client.get(url, { headers: USER_AGENT, signal: AbortSignal.timeout(TIMEOUT_MS) }, read).on('error', reject)
  })
}
