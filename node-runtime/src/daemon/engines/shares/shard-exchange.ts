/** SH6: while this node has a shard of Horcrux, exchanges its public values with the other nodes, and then makes it a share. */
import { existsSync, rmSync, statSync } from 'node:fs'
import type { NodeId } from '@baton/shared/base/ids'
import type { ShardMessage } from '@baton/shared/formats/share-messages'
import { KeyFile } from '../cometbft/key-file.ts'
import { splitOf } from './frost.ts'
import { type PublicShard, readShard, type Shard, shareFromShards } from './horcrux-shard.ts'
import type { ShareFile } from './share-file.ts'
import { type StoredShare, storeShare } from './share-folder.ts'
import { shardPath } from './share-paths.ts'

export interface ShardPorts {
  readonly self: NodeId
  /** The other nodes of the cluster. */
  readonly others: readonly NodeId[]
  readonly dataFolder: string
  readonly passphraseFile: string | null
  readonly newestShare: () => StoredShare | undefined
  readonly send: (to: NodeId, message: ShardMessage) => void
}

export class ShardExchange {
  readonly #ports: ShardPorts
  readonly #path: string
  readonly #heard = new Map<NodeId, ShardMessage>()
  /** Decryption and interpolation would stall the node, so each result is kept with the input that it is for. */
  #read: { readonly changedAt: number; readonly shard: Shard | string } | null = null
  #derived: { readonly input: string; readonly share: ShareFile | string } | null = null
  #problem: string | null = null

  constructor(ports: ShardPorts) {
    this.#ports = ports
    this.#path = shardPath(ports.dataFolder)
  }

  /** Why this node's shard is no share yet; null if it has no shard. */
  get problem(): string | null {
    return this.#problem
  }

  /** Call it every second. */
  advance(): void {
    try {
      this.#problem = existsSync(this.#path) ? this.#exchange() : null
    } catch (error) {
      this.#problem = (error as Error).message
    }
    if (this.#problem === null) this.#read = this.#derived = null
  }

  onMessage(from: NodeId, message: ShardMessage): void {
    const { self, others, newestShare, send } = this.#ports
    if (!others.includes(from)) return
    if (existsSync(this.#path)) this.#heard.set(from, message)
    else if (!message.isDone) {
      const { share, publicShards } = newestShare() ?? {}
      // Reply only for a split that the sender's shard belongs to.
      if (![...(publicShards?.values() ?? [])].some(({ publicShare }) => publicShare === message.publicShare)) return
      send(from, { k: 'shard', ...publicShards!.get(self)!, split: share!.split, isDone: true })
    }
  }

  /** Returns what the exchange waits for, or null when the share is made. */
  #exchange(): string | null {
    const { self, others, dataFolder, passphraseFile, send } = this.#ports
    const shard = this.#ownShard()
    if (typeof shard === 'string') return shard
    const silent = others.filter((node) => !this.#heard.has(node))
    const share = silent.length > 0 ? `${silent.join(', ')} must run with a shard too` : this.#derive(shard)
    const split = typeof share === 'string' ? null : splitOf(share)
    for (const node of others) send(node, { k: 'shard', ...publicOf(shard), split, isDone: false })
    if (typeof share === 'string') return `the shard of Horcrux on ${self} is no share yet: ${share}`
    // A liar could give each node another voucher key, so that the honest nodes would not believe each other's entries.
    const differing = others.filter((node) => this.#heard.get(node)!.split !== split)
    if (differing.length > 0)
      return `the shard of Horcrux on ${self} is no share yet: ${differing.join(', ')} must confirm ${split}`
    storeShare(dataFolder, split!, JSON.stringify(share), passphraseFile)
    rmSync(this.#path)
    this.#heard.clear()
    return null
  }

  #ownShard(): Shard | string {
    const changedAt = statSync(this.#path).ctimeMs
    if (this.#read?.changedAt === changedAt) return this.#read.shard
    const file = new KeyFile({ keyFile: this.#path, passphraseFile: this.#ports.passphraseFile })
    try {
      this.#read = { changedAt, shard: readShard(file.read(), this.#path) }
      file.seal()
    } catch (error) {
      this.#read = { changedAt, shard: (error as Error).message }
    }
    return this.#read.shard
  }

  #derive(own: Shard): ShareFile | string {
    const { self } = this.#ports
    const shards = [...this.#heard, [self, own] as const].map(([node, shard]) => [node, publicOf(shard)] as const)
    const input = JSON.stringify(shards)
    if (this.#derived?.input !== input) this.#derived = { input, share: shareFromShards(self, own, new Map(shards)) }
    return this.#derived.share
  }
}

function publicOf({ index, publicShare, voucherKey }: PublicShard): PublicShard {
  return { index, publicShare, voucherKey }
}
