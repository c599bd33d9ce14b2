/** The configuration of one node, fully resolved: every path absolute, every default filled in. */

import type { ClusterId, Ms, NodeId, SiteId } from '@baton/shared/base/ids'
import type { Home } from '@baton/shared/core/mastership/home'
import type { Genesis, TimingPreset } from '@baton/shared/formats/genesis/genesis'
import type { Address } from '../../platform/sockets/address.ts'
import type { ApiFileKey } from './api-secrets.ts'

/** Where another node of the network listens for peers. */
export interface PeerConfig {
  readonly node: NodeId
  readonly cluster: ClusterId
  /** `host:port`. */
  readonly address: string
  /** RL1: it accepts no connections of other members. */
  readonly dialOnly?: true
}

/** How this node reaches the others. */
export interface LinksConfig {
  /** RL1: other members cannot connect to this node. Its own cluster can. */
  readonly dialOnly: boolean
  /** `host:port` of each, the preferred one first. */
  readonly relays: readonly string[]
  /** Other members and relays are dialed through the proxy of `HTTPS_PROXY`. */
  readonly proxy: boolean
}

/** Who may use the HTTP API. Paths are absolute. */
export interface ApiConfig {
  /** Names of the API besides its addresses. Null: not set, so unknown names are reported and not refused. */
  readonly names: readonly string[] | null
  readonly files: { readonly [Key in ApiFileKey]?: string }
}

export interface TimingConfig {
  /** `genesis`: the cluster's policy in the genesis document, which is the default. */
  readonly preset: TimingPreset | 'genesis'
  readonly heartbeatMs: Ms
  readonly suspectAfterMs: Ms
  readonly masterTtlMs: Ms
}

/** Tendermint timeouts: `base` in round 0, plus `step` per further round. */
export interface ConsensusConfig {
  readonly proposeMs: Ms
  readonly proposeStepMs: Ms
  readonly prevoteMs: Ms
  readonly prevoteStepMs: Ms
  readonly precommitMs: Ms
  readonly precommitStepMs: Ms
}

export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal' | 'silent'

/** A CometBFT node whose validator this cluster is. */
export interface CometbftConfig {
  readonly kind: 'cometbft'
  /** Its folder, with `config` and `data`. */
  readonly home: string
  /** File with the validator's key. */
  readonly keyFile: string
  /** Null: the key is not encrypted. */
  readonly passphraseFile: string | null
  readonly program: string
  /** Before those that Baton adds. */
  readonly args?: readonly string[]
  /** Of a process that something else runs; null when Baton starts it. */
  readonly remote: { readonly signer: Address; readonly rpc: string; readonly chain: string } | null
}

type Command = readonly string[]

/** Any other chain, which commands start and stop. */
export interface ExecConfig {
  readonly kind: 'exec'
  /** Proves that no other node of the cluster takes part in the chain any more. */
  readonly fence: Command
  readonly promote: Command
  readonly demote: Command
  readonly probe: Command
  /** How long a command may take. */
  readonly commandMs: Ms
}

export type EngineConfig = CometbftConfig | ExecConfig

export interface NodeConfig {
  /** Absolute path of the file this was read from. */
  readonly file: string
  readonly node: NodeId
  readonly cluster: ClusterId
  readonly site: SiteId
  /** Absolute. The folder is created by the daemon. */
  readonly dataFolder: string
  /** Absolute path of the genesis document, and its content: read and checked. */
  readonly genesisFile: string
  readonly genesis: Genesis
  /** MB46: the data folder has no proof that the cluster is admitted. What follows from its policy is a placeholder, and the node cannot start. */
  readonly awaitsAdmission?: true
  /** Absolute path of this node's Ed25519 private key (JWK). */
  readonly keyFile: string
  /** Absolute path of this node's certificate (compact JWS, ID2). */
  readonly certificateFile: string
  readonly listen: { readonly peer: Address; readonly api: Address }
  /** The addresses that other nodes use, `host:port`; default: the listen addresses. */
  readonly advertise: { readonly peer: string; readonly api: string }
  readonly links: LinksConfig
  readonly api: ApiConfig
  /** `http://` or `https://` address of the control plane, without a slash at its end. */
  /** Null: the network has no control plane. */
  readonly authorityUrl: string | null
  /** The other nodes of the network, of all clusters. Never contains this node. */
  readonly peers: readonly PeerConfig[]
  readonly timing: TimingConfig
  /** RG5. */
  readonly durability: 'preferred' | 'required'
  /** Number of standbys that must store a log entry. */
  readonly syncReplicas: number
  /** EL4: among equal candidates, the one with the higher priority becomes master. */
  readonly priority: number
  /** EL4: this node is never a candidate. */
  readonly noFailover: boolean
  /** Where the master of the cluster belongs; null: it stays where it is. */
  readonly home: Home | null
  /** How long there must be no obstacle before a master goes home. */
  readonly homeAfterMs: Ms
  readonly consensus: ConsensusConfig
  /** Those of them that the file sets. The others follow the heartbeat of a changed policy. */
  readonly consensusSet: { readonly [Key in keyof ConsensusConfig]?: number | undefined }
  /** How long a proposal may wait for more transactions. */
  readonly gatherMs: Ms
  readonly application: string
  /** Absolute path of the application module; null: the built-in application. */
  readonly applicationFile: string | null
  /** Appends every received vote to `votes.jsonl` in the data folder, for checkers to read. */
  readonly voteJournal: boolean
  /** Keeps the index that finds transactions. */
  readonly indexTransactions: boolean | 'on-demand'
  /** Fetches the blocks before a state that was taken from a peer (LE20). */
  readonly fetchHistory: boolean
  /** Milliseconds added to every fsync; 0 in production (bench only). */
  readonly injectFsyncMs: Ms
  readonly log: { readonly level: LogLevel }
  /** Webhook for alerts, and the secret that signs them; null: alerts are not posted. */
  readonly alerts: { readonly url: string; readonly secret: string } | null
  /** The foreign engine beside this node; null: the chain is Baton's own. */
  readonly engine: EngineConfig | null
}
