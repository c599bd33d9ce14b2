/** A chain with real keys, certificates and a real database, whose members change. */

import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Hash, Height, NodeId } from '@baton/shared/base/ids'
import { type ChainOrigin, type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import type { CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { MemberAction, Motion } from '@baton/shared/formats/members/change'
import { changeSignBytes } from '@baton/shared/formats/members/change-codec'
import { newestSet, nextChange, votersAt } from '@baton/shared/formats/members/member-list'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { changeNotice } from '@baton/shared/trust/change-notice'
import { expect } from 'vitest'
import { signTransaction } from '../../../node-runtime/src/client/sign.ts'
import { openSqliteStore, type SqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { fixedKeyPair, LAN, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { CLUSTERS, certificateOf, keyOf, masterOf, ownerOf } from '../../support/samples/signed-chain.ts'
import { buildProposal } from '../../support/unpaused.ts'

export const [C1, C2, C3, C4] = CLUSTERS as [ClusterId, ClusterId, ClusterId, ClusterId]
export const C5 = 'c5' as ClusterId
export const NEW_OWNER = await fixedKeyPair(120)

export class SignedConsortium {
  readonly origin: ChainOrigin
  readonly store: SqliteStore
  chain: ChainState
  /** The date of the block after this height. */
  dateAfter = (height: number) => 1_000 * height
  readonly #masters = new Map<ClusterId, Mastership>()
  #lastCommit: CommitCertificate | null = null

  constructor(genesis: Genesis, folder: string) {
    const application = new RecordsAndTransfers(genesis)
    this.origin = { members: membersOfGenesis(sha256, genesis), application, rules: genesis.rules ?? 3 }
    this.chain = genesisChain(sha256, this.origin)
    this.store = openSqliteStore({ folder })
  }

  get context() {
    return { hash: sha256, reader: this.store, application: this.origin.application }
  }

  get proofs() {
    return [...storedChangeProofs(this.store, 0)]
  }

  get notices() {
    return this.proofs.map(changeNotice)
  }

  async elect(cluster: ClusterId, epoch: number, owner?: KeyPair): Promise<void> {
    const { members } = this.chain
    this.#masters.set(
      cluster,
      await masterOf({ ...members, members, clusters: newestSet(members).everyone }, cluster, epoch, owner),
    )
  }

  async transaction(sender: KeyPair, action: BundleAction): Promise<SignedTransaction> {
    const { network, genesis, tip } = this.chain
    const head = { network, genesis, sender: sender.publicKey, nonce: `${tip.height}`, until: 900 as Height }
    const signed = decodeSigned(sha256, (await signTransaction(sender, { ...head, actions: [action] })).bytes)
    if (!signed.ok) throw new Error(signed.why)
    return signed.value
  }

  /** All voters of its height sign the block. It is on disk when the next one is decided. */
  async decide(...transactions: SignedTransaction[]): Promise<void> {
    const { height } = this.chain.tip
    const voters = votersAt(this.chain.members, height + 1)
    for (const voter of voters) if (!this.#masters.has(voter)) await this.elect(voter, 1)
    const masterships = voters.map((voter) => this.#masters.get(voter)!)
    const input = {
      proposer: C1,
      time: this.dateAfter(height),
      transactions,
      masterships,
      lastCommit: this.#lastCommit,
    }
    const proposal = buildProposal(this.chain, input, this.context)
    this.#lastCommit = await certificateOf(proposal.block, masterships, undefined, this.chain.members.boundTo)
    const certificate = encodeCertificate(this.#lastCommit)
    const { chain, writes, receipts } = executeBlock(this.chain, { ...proposal, certificate }, this.context)
    expect(receipts).toMatchObject(transactions.map(() => ({ ok: true })))
    this.store.flush()
    this.store.apply(writes)
    this.chain = chain
  }

  /** Writes a record in a block of its own. */
  async put(key: string): Promise<Hash> {
    const signed = await this.transaction(OUTSIDER, { kind: 'put', key, value: key })
    await this.decide(signed)
    return signed.id
  }

  async signing(what: Motion): Promise<Extract<MemberAction, { kind: 'sign-change' }>> {
    const change = nextChange(this.chain.members, what)
    const owners = await Promise.all(newestSet(this.chain.members).voters.map(ownerOf))
    const signatures = owners.map(async ({ publicKey, privateKey }) => {
      return { key: publicKey, signature: await signEd25519(privateKey, changeSignBytes(sha256, change)) }
    })
    return { kind: 'sign-change', change, signatures: await Promise.all(signatures) }
  }

  /** With the block that announces the change. */
  async send(sender: KeyPair, action: MemberAction): Promise<void> {
    await this.decide(await this.transaction(sender, action))
    await this.decide()
  }

  async change(what: Motion): Promise<void> {
    await this.send(OUTSIDER, await this.signing(what))
  }

  /** Makes three changes. */
  async join(): Promise<void> {
    const [owner, node] = [await ownerOf(C5), await keyOf(C5, 1)]
    const member = { cluster: C5, ownerKeys: [owner.publicKey], founder: 'c5-1' as NodeId, policy: LAN }
    await this.change({ kind: 'admit', member })
    await this.change({ kind: 'promote', cluster: C5, nodeKeys: [node.publicKey] })
    await this.send(node, { kind: 'activate', cluster: C5, height: this.chain.tip.height })
  }

  /** Makes three changes, and a master whose certificate the new key has signed. */
  async replaceOwner(cluster: ClusterId): Promise<void> {
    await this.change({ kind: 'policy', policy: { ...newestSet(this.chain.members).policy, ownerKeyWaitMs: 1_000 } })
    await this.change({ kind: 'claim-owner', cluster, key: NEW_OWNER.publicKey, windowMs: 0 })
    await this.send(NEW_OWNER, { kind: 'replace-owner', cluster })
    await this.elect(cluster, 2, NEW_OWNER)
  }
}
