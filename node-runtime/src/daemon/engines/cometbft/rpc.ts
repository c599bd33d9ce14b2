/** The client for CometBFT's RPC: heights, commits, validators and evidence. */

import https from 'node:https'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import type { SignedChain } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import * as z from 'zod'
import { http } from '../../../platform/http/node-http.ts'
import { wholeAnswer } from '../../../platform/http/whole-answer.ts'
import { USER_AGENT } from '../../../platform/program/version.ts'
import { jsonIn } from '../../../platform/text/json-in.ts'

const TIMEOUT_MS = 2_000
const height = z.coerce.number().pipe(z.int().min(0))
const statusSchema = z.object({
  result: z.object({
    node_info: z.object({ network: z.string(), version: z.string().default(''), listen_addr: z.string().default('') }),
    sync_info: z.object({
      earliest_block_height: height,
      latest_block_height: height,
      latest_block_time: z.string(),
      catching_up: z.boolean(),
    }),
    validator_info: z.object({ address: z.string(), pub_key: z.unknown().optional() }),
  }),
})
/** A peer in `/dump_consensus_state`. One that has just connected has no `peer_state` yet. */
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

/** The answer of `/abci_info`. It omits the height while the chain has no blocks. */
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
const validatorList = z.array(z.object({ address: z.string() })).nullish()
/**
 * One item of evidence: two votes of one validator, or an attack on a light client by several validators. CometBFT 1.0
 * renamed the list of those validators.
 */
const proofSchema = z.object({
  type: z.string(),
  value: z.object({
    vote_a: z.object({ validator_address: z.string() }).optional(),
    ByzantineValidators: validatorList,
    byzantine_validators: validatorList,
  }),
})
const blockSchema = z.object({
  result: z.object({ block: z.object({ evidence: z.object({ evidence: z.array(proofSchema).nullable() }) }) }),
})
const genesisSchema = z.object({ result: z.object({ genesis: z.object({ initial_height: height }) }) })
/** The `evidence_hash` of a block without evidence: the SHA-256 of no bytes. */
const NO_EVIDENCE = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855'
const validatorsSchema = z.object({ result: z.object({ total: z.coerce.number() }) })
const validatorSchema = z.object({ address: z.string(), voting_power: z.coerce.number().default(0) })
const setSchema = z.object({ result: z.object({ total: z.coerce.number(), validators: z.array(validatorSchema) }) })
/** CometBFT's limits: 100 validators on a page, and 10,000 in a set. */
const SET_PAGE = 100
const SET_PAGES_MAX = 100
const querySchema = z.object({ result: z.object({ response: z.object({ value: z.string().nullish() }) }) })
const stepSchema = z.object({ result: z.object({ round_state: z.object({ 'height/round/step': z.string() }) }) })
const votesSchema = z.array(z.string()).nullable()
const roundsSchema = z.object({
  result: z.object({
    round_state: z.object({
      'height/round/step': z.string(),
      height_vote_set: z.array(
        z.object({
          round: z.coerce.number(),
          prevotes_bit_array: z.string().optional(),
          prevotes: votesSchema,
          precommits: votesSchema,
        }),
      ),
    }),
  }),
})
const parametersSchema = z.object({
  result: z.object({ consensus_params: z.object({ abci: z.object({ vote_extensions_enable_height: height }) }) }),
})
/** Matches round 0 with the step NewHeight (1) or NewRound (2). */
const BEFORE_PROPOSAL = /\/0\/([12])$/
/** The `block_id_flag` of a validator that has no vote in a commit. */
const ABSENT = 1
/** How many recent blocks are searched for a validator's vote. Without a vote in them, it counts as not signing. */
const RECENT_BLOCKS = 10

export interface ChainStatus {
  readonly chain: string
  /** The lowest height whose block the node has. */
  readonly earliest: number
  readonly height: number
  /** The timestamp of the last block, in Unix ms. */
  readonly date: number
  readonly catchingUp: boolean
  /** The address of the validator whose key the node or its remote signer has. */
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

/**
 * The node's version of CometBFT, and the public key of its validator as CometBFT writes it in JSON.
 * @throws Error when the node does not answer
 */
export async function identityOf(url: string): Promise<{ readonly version: string; readonly publicKey: unknown }> {
  const { node_info, validator_info } = statusSchema.parse(await get(`${url}/status`)).result
  return { version: node_info.version.replace(/^v/, ''), publicKey: validator_info.pub_key }
}

/** @throws Error when the node does not answer, or is of version 1.0 or later */
export async function extensionsEnabledAt(url: string, at: number): Promise<boolean> {
  const { abci } = parametersSchema.parse(await get(`${url}/consensus_params?height=${at}`)).result.consensus_params
  return abci.vote_extensions_enable_height > 0 && abci.vote_extensions_enable_height <= at
}

/**
 * The address that the node gives to its peers.
 * @throws Error when the node does not answer
 */
export async function peerAddressOf(url: string): Promise<string> {
  return statusSchema.parse(await get(`${url}/status`)).result.node_info.listen_addr
}

/** The votes that a node has received for the height that it is deciding. */
export interface UndecidedVotes {
  readonly height: number
  /** The last one of the validator; null if there is none. */
  readonly own: SignPlace | null
  readonly hasOthers: boolean
  /**
   * The round in which the node will never precommit; null if there is none. CometBFT counts the prevotes only when one arrives after its own step. If
   * more than two thirds came before, and the signer has refused its own, none does.
   */
  readonly stuckIn: number | null
}

/** `RoundStepPrevote` of CometBFT. */
const PREVOTE_STEP = 4

/** @throws Error when the node does not answer */
export async function undecidedVotesOf(url: string, address: string): Promise<UndecidedVotes> {
  const state = roundsSchema.parse(await get(`${url}/consensus_state`)).result.round_state
  const [height = 0, present, step] = state['height/round/step'].split('/').map(Number)
  const bits = state.height_vote_set.find(({ round }) => round === present)?.prevotes_bit_array
  // No route has the votes of a running round as fields. Versions 0.38 to 1.0 all show their power as `BA{3:xx_} 2/3 = 0.67`.
  const [, power, total] = / (\d+)\/(\d+) = /.exec(bits ?? '') ?? []
  // A vote is shown as `Vote{INDEX:ADDRESS HEIGHT/ROUND/…`, with the first six bytes of the address.
  const isOwn = (vote: string) => vote.includes(`:${address.slice(0, 12)} `)
  const { round, precommits } =
    state.height_vote_set
      .toSorted((a, b) => a.round - b.round)
      .findLast((one) => one.prevotes?.some(isOwn) || one.precommits?.some(isOwn)) ?? {}
  const all = state.height_vote_set.flatMap((one) => [...(one.prevotes ?? []), ...(one.precommits ?? [])])
  return {
    height,
    own: round === undefined ? null : { height, round, step: precommits?.some(isOwn) ? 'precommit' : 'prevote' },
    hasOthers: all.some((vote) => vote.startsWith('Vote{') && !isOwn(vote)),
    stuckIn: step === PREVOTE_STEP && 3 * Number(power) > 2 * Number(total) ? present! : null,
  }
}

/**
 * The height of the last block that the node's application has executed, and the app hash after it.
 * @throws Error when the node does not answer
 */
export async function resultOf(url: string): Promise<{ readonly height: number; readonly result: string }> {
  const { response } = applicationSchema.parse(await get(`${url}/abci_info`)).result
  return {
    height: response.last_block_height,
    result: Buffer.from(response.last_block_app_hash ?? '', 'base64').toString('hex'),
  }
}

/**
 * The last decided height. For a chain without blocks that is `initial_height - 1`, which need not be 0.
 * @throws Error when the node does not answer
 */
export async function decidedHeight(url: string): Promise<number> {
  const { height } = await resultOf(url)
  return height > 0 ? height : genesisSchema.parse(await get(`${url}/genesis`)).result.genesis.initial_height - 1
}

export interface Consensus {
  /** The height that the node's consensus is deciding. */
  readonly own: number
  /** The heights that the node's peers claim to be deciding. Peers that have not reported one are left out. */
  readonly claimed: readonly number[]
  readonly peerIds: readonly string[]
}

/**
 * Reads the consensus state. CometBFT answers this only between two steps of consensus, so not while it executes a
 * block.
 * @throws Error when the node does not answer
 */
export async function consensusOf(url: string): Promise<Consensus> {
  const { round_state, peers } = consensusSchema.parse(await get(`${url}/dump_consensus_state`)).result
  return {
    own: round_state.height,
    claimed: (peers ?? []).map(({ peer_state }) => peer_state?.round_state.height ?? 0).filter((claim) => claim > 0),
    peerIds: (peers ?? []).map(({ node_address }) => node_address.split('@')[0]!).filter((id) => id !== ''),
  }
}

/** Whether an RPC call failed by a timeout. */
export function isTimeout(error: unknown): boolean {
  return (error as Error).name === 'AbortError'
}

/**
 * Searches the recent blocks for the validator's last vote. It does not read the consensus state, because CometBFT does
 * not answer that while it waits for its signer.
 * @param earliest the node's lowest block: above 1 after state sync or pruning, or if the chain began at a later height
 * @throws Error when the node does not answer
 */
export async function signedBy(url: string, address: string, earliest: number): Promise<SignedChain> {
  // Read the status first, so that its timestamp cannot belong to a block after `height`.
  const stored = await statusOf(url)
  const { height } = await resultOf(url)
  const date = stored.height <= height ? stored.date : 0
  for (let at = height; at > Math.max(0, earliest - 1, height - RECENT_BLOCKS); at--) {
    if ((await commitAt(url, at)).signers.includes(address)) return { height, date, signed: at }
  }
  return { height, date, signed: 0 }
}

/**
 * Reads the commit of a block. `signers` are the addresses of the validators that have a vote in it.
 * @throws Error when the node does not answer
 */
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

/** Evidence of misbehavior that the chain has included in the block at `height`. */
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

/**
 * Whether the chain has only one validator.
 * @throws Error when the node does not answer
 */
export async function isAlone(url: string): Promise<boolean> {
  const { result } = validatorsSchema.parse(await get(`${url}/validators?per_page=1`))
  return result.total === 1
}

/**
 * Whether the validator is in the set for the next block.
 * @throws Error when the node does not answer
 */
export async function isInSet(url: string, address: string): Promise<boolean> {
  for await (const one of validatorsOf(url)) if (one.address === address) return true
  return false
}

/**
 * Whether the validator has a third of the power or more, so that no block is decided without it.
 * @throws Error when the node does not answer
 */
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

/**
 * Reads a value from the store of a Cosmos SDK module. Empty if there is none, or the application is not built on the
 * SDK.
 * @throws Error when the node does not answer
 */
export async function storedValue(url: string, module: string, key: Buffer): Promise<Buffer> {
  const answer = await get(`${url}/abci_query?path=%22/store/${module}/key%22&data=0x${key.toString('hex')}`)
  return Buffer.from(querySchema.parse(answer).result.response.value ?? '', 'base64')
}

/**
 * Whether the node waits for transactions before it begins the next block, as with `create_empty_blocks = false`. Null
 * during `timeout_commit`, which also follows each start of the process: only the step after it shows the answer.
 * @throws Error when the node does not answer
 */
export async function awaitsTransactions(url: string): Promise<boolean | null> {
  const { round_state } = stepSchema.parse(await get(`${url}/consensus_state`)).result
  const step = BEFORE_PROPOSAL.exec(round_state['height/round/step'])?.[1]
  return step === '1' ? null : step === '2'
}

/** Uses `http.get`, because `fetch` takes more CPU time on the main thread, which could delay a signature. */
function get(url: string): Promise<unknown> {
  const client = url.startsWith('https:') ? https : http
  return new Promise((resolve, reject) => {
    const read = (answer: AsyncIterable<Uint8Array>) =>
      resolve(wholeAnswer(answer, READ_LIMITS.ledgerAnswerBytes).then(jsonIn))
    client.get(url, { headers: USER_AGENT, signal: AbortSignal.timeout(TIMEOUT_MS) }, read).on('error', reject)
  })
}
