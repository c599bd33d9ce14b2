/**
 * Lengthens the chain of a stopped network by any number of blocks, signed by its masters, in a fraction of the time that their consensus would take.
 * All nodes get the same chain.
 */

import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { generateKeyPair, importPrivateJwk, type KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Height, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { decodeCertificate, encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned, encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { createStateTree } from '@baton/shared/core/chain/state/state-tree'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { Block, CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import { DATABASE_FILE } from '../../../node-runtime/src/daemon/store/schema.ts'
import { openSqliteStore, type SqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { adoptStateFile, STATE_FILE } from '../../../node-runtime/src/daemon/store/state-file.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { buildProposal } from '../unpaused.ts'

export interface Longer {
  readonly blocks: number
  /** New records in each block. */
  readonly records: number
  /** Further transactions of the last block. */
  readonly more?: readonly SignedTransaction[]
  /** Is told the processor time that each block took to execute and store. */
  readonly executed?: (ms: number) => void
  /** Changes the state in the closed database of this folder. The first new block then has that state as its result, which no execution gives. */
  readonly plant?: (folder: string) => void
}

/**
 * So many blocks make a node without data take the state (LE20). It fetches blocks one by one until it has looked how far behind it is, and must still
 * be far behind then.
 */
export const FAR_AHEAD = 2 * LIMITS.stateAheadMin
const COMMIT_EVERY_RECORDS = 1_500

/** Returns the last transaction. The network needs version 2 of the ledger rules, and its nodes must have executed all that they had decided. */
export async function lengthen(genesis: Genesis, nodes: readonly NodeFiles[], by: Longer): Promise<SignedTransaction> {
  const stores = nodes.map((node) => {
    const store = openSqliteStore({ folder: node.dataFolder })
    const tip = store.tip()
    store.close()
    return { node, tip }
  })
  const longest = stores.reduce((best, one) => (one.tip > best.tip ? one : best)).node
  const folder = longest.dataFolder
  let store = openSqliteStore({ folder })
  let chain = loadChain(sha256, originOf(genesis, new RecordsAndTransfers(genesis)), store)
  if (by.plant !== undefined) {
    store.close()
    by.plant(folder)
    store = openSqliteStore({ folder })
    chain = { ...chain, tree: createStateTree(sha256, chain.tree.buckets, store.bucketHashes()) }
  }
  const last = await extend(genesis, nodes, { store, chain }, by)
  store.close()
  for (const { dataFolder } of nodes.filter((node) => node !== longest)) {
    copyFileSync(join(longest.dataFolder, DATABASE_FILE), join(dataFolder, STATE_FILE))
    adoptStateFile(dataFolder)
  }
  for (const ofCluster of Map.groupBy(nodes, ({ cluster }) => cluster).values()) emptyLogs(ofCluster)
  return last
}

/** RG2: logs that end before the new blocks would look like stale disks. */
function emptyLogs(nodes: readonly NodeFiles[]): void {
  const stores = nodes.map(({ dataFolder }) => openSqliteStore({ folder: dataFolder }))
  const [last] = stores.flatMap((store) => store.load().entries.slice(-1)).sort((a, b) => b.index - a.index)
  for (const store of stores) {
    if (last !== undefined)
      store.apply([{ kind: 'resetLog', base: { index: last.index, hash: last.hash, token: last.token } }])
    store.commit()
    store.close()
  }
}

async function extend(
  genesis: Genesis,
  nodes: readonly NodeFiles[],
  { store, chain: loaded }: { readonly store: SqliteStore; readonly chain: ChainState },
  { blocks, records, more = [], executed: observe }: Longer,
): Promise<SignedTransaction> {
  const application = new RecordsAndTransfers(genesis)
  const context = { hash: sha256, reader: store, application }
  let chain = loaded
  const signers = await signersOf(chain, nodes)
  const client = await generateKeyPair()
  const stored = decodeCertificate(store.block(chain.tip.height)!.certificate)
  if (!stored.ok) throw new Error(stored.why)
  let lastCommit = stored.value
  let last: SignedTransaction | null = null
  for (let number = 0; number < blocks; number++) {
    last = await importOf(client, chain, records)
    const [proposer] = signers.keys()
    const transactions = number === blocks - 1 ? [last, ...more] : [last]
    const input = { proposer: proposer!, time: chain.tip.time + 50, transactions, masterships: [], lastCommit }
    const proposal = buildProposal(chain, input, context)
    lastCommit = await certified(genesis, proposal.block, chain, signers)
    const began = process.cpuUsage()
    const executed = executeBlock(chain, { ...proposal, certificate: encodeCertificate(lastCommit) }, context)
    if (!executed.receipts[0]!.ok) throw new Error(JSON.stringify(executed.receipts[0]))
    store.apply(executed.writes)
    if (number % Math.ceil(COMMIT_EVERY_RECORDS / (records + 2)) === 0) store.commit()
    const { user, system } = process.cpuUsage(began)
    observe?.((user + system) / 1_000)
    chain = executed.chain
  }
  store.commit()
  return last!
}

function originOf(genesis: Genesis, application: RecordsAndTransfers) {
  return { members: membersOfGenesis(sha256, genesis), application, rules: genesis.rules }
}

async function importOf(client: KeyPair, chain: ChainState, records: number): Promise<SignedTransaction> {
  const height = chain.tip.height + 1
  const actions = Array.from({ length: records }, (_, number): OwnedAction => {
    return { kind: 'put', key: `import/${height}/${number}`, value: `{"amount":${1_000 + number},"currency":"EUR"}` }
  })
  const { network, genesis } = chain
  const until = (height + 1_000) as Height
  const unsigned = encodeTransaction({ network, genesis, sender: client.publicKey, nonce: '', until, actions })
  const signed = decodeSigned(sha256, joinSignature(unsigned, await signEd25519(client.privateKey, unsigned)))
  if (!signed.ok) throw new Error(signed.why)
  return signed.value
}

async function signersOf(chain: ChainState, nodes: readonly NodeFiles[]): Promise<ReadonlyMap<ClusterId, KeyPair>> {
  const signers = new Map<ClusterId, KeyPair>()
  for (const { cluster, node } of chain.tokens.masterships.values()) {
    const pair = await importPrivateJwk(readFileSync(nodes.find((one) => one.node === node)!.keyFile, 'utf8'))
    if (!pair.ok) throw new Error(pair.why)
    signers.set(cluster, pair.value)
  }
  return new Map([...signers].sort(([a], [b]) => (a < b ? -1 : 1)))
}

async function certified(
  genesis: Genesis,
  block: Block,
  chain: ChainState,
  signers: ReadonlyMap<ClusterId, KeyPair>,
): Promise<CommitCertificate> {
  const { height } = block.header
  const round = 0 as Round
  const votes = [...signers].map(async ([cluster, { privateKey }]) => {
    const { generation, epoch } = chain.tokens.masterships.get(cluster)!
    const vote = { cluster, generation, epoch, height, round, type: 'precommit', block: block.hash } as const
    return {
      cluster,
      generation,
      epoch,
      signature: await signEd25519(privateKey, voteSignBytes(membersOfGenesis(sha256, genesis), vote)),
    }
  })
  return { height, round, block: block.hash, votes: await Promise.all(votes), credentials: [] }
}
