/**
 * Every key of baton.toml, with its meaning and its default. A key of this schema is a field of `NodeConfig`: `[log] level` is `config.log.level`.
 * Defaults that depend on other values or on genesis are in `resolve.ts`, and the keys of `[engine]` belong to the kinds of engine.
 */
import { resolve } from 'node:path'
import { type ClusterId, type Ms, NAME_PATTERN, type NodeId, type SiteId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'
import { BUDGET_MIB } from '../../platform/memory-budget.ts'
import { parseAddress } from '../../platform/sockets/address.ts'
import type { EngineTable } from './engine-table.ts'
import {
  address,
  boundOrAll,
  count,
  duration,
  flag,
  ms,
  name,
  oneOf,
  pathText,
  size,
  url,
  withoutEndSlash,
} from './values.ts'

/** Matches the path of a module, not the name of a built-in application. */
export const APPLICATION_FILE = /[/\\]|\.[cm]?[jt]s$/

const application = z
  .string('must be a name or the path of a module in quotes')
  .refine(
    (text) => NAME_PATTERN.test(text) || APPLICATION_FILE.test(text),
    'must be the name in genesis, or the path of a module such as "./mine.js"',
  )
const hostName = z
  .string('must be a name in quotes')
  .regex(/^[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,252})$/, 'must be a host name without a port, such as "ledger.example.org"')
const listenAddress = address.transform((text) => parseAddress(text)!)
const timeout = ms(1, 600_000)
const BUDGET_MIB_MAX = 2 ** 20

/** A table that may be left out: its keys then have their defaults. */
function table<Shape extends z.ZodRawShape>(shape: Shape) {
  return z.strictObject(shape).prefault({} as never)
}

/** @param folder where relative paths start */
export function configSchema(folder: string, engine: z.ZodType<EngineTable>) {
  const path = pathText.transform((written) => resolve(folder, written))
  return z.strictObject({
    node: name<NodeId>(),
    cluster: name<ClusterId>(),
    site: name<SiteId>(),
    /** The daemon creates this folder. */
    data: path,
    genesis: path,
    /** This node's Ed25519 private key (JWK). */
    key: path,
    /** This node's certificate (compact JWS, ID2). */
    certificate: path,
    application: application.optional(),
    listen: z.strictObject({ peer: listenAddress, api: listenAddress }),
    /** The addresses that other nodes use. Default: those of `listen`. */
    advertise: table({ peer: address.optional(), api: address.optional() }),
    links: table({
      /** RL1: other members cannot connect to this node. Its own cluster can. */
      dialOnly: flag.default(false),
      /** `host:port` of each, the preferred one first. */
      relays: z
        .array(address, 'must be a list of "host:port"')
        .max(LIMITS.relays, `must name at most ${LIMITS.relays} relays`)
        .refine((relays) => new Set(relays).size === relays.length, 'must not name a relay twice')
        .default([]),
      /** Other members and relays are dialed through the proxy of `HTTPS_PROXY`. */
      proxy: flag.default(false),
    }),
    api: table({
      /** Names of the API besides its addresses. If not set, unknown names are reported and not refused. */
      names: z.array(hostName, 'must be a list of host names').max(LIMITS.apiNames).optional(),
      /** ID12: TLS with a certificate that the node makes and renews, unless `certificate` names another. */
      tls: flag.optional(),
      certificate: path.optional(),
      key: path.optional(),
      clientAuthority: path.optional(),
      tokens: path.optional(),
      /** API12: probes also tell clients without a token why. Default: only where `tls` is not set. */
      explainProbes: flag.optional(),
    }),
    /** The control plane, if the network has one. */
    authority: z.strictObject({ url: url.transform(withoutEndSlash) }).optional(),
    /** Default: the cluster's policy in genesis. */
    timing: table({
      preset: oneOf(['fast', 'lan', 'metro', 'wan']).optional(),
      heartbeatMs: timeout.optional(),
      suspectAfterMs: timeout.optional(),
      masterTtlMs: timeout.optional(),
    }),
    /** Default: the cluster's policy in genesis. */
    replication: table({
      /** RG5. */
      durability: oneOf(['preferred', 'required']).optional(),
      /** Number of standbys that must store a log entry. */
      syncReplicas: count(LIMITS.nodesPerCluster - 1).optional(),
    }),
    election: table({
      /** EL4: among equal candidates, the one with the higher priority becomes master. */
      priority: count(1_000).default(100),
      /** EL4: this node is never a candidate. */
      noFailover: flag.default(false),
      /** The site where the master belongs. True: that of the founder. False: the master stays where it is. */
      home: z.union([name<SiteId>(), z.boolean()], 'must be true, false or the name of a site in quotes').default(true),
    }),
    /** Tendermint timeouts: `proposeMs` in round 0, plus `proposeStepMs` for each further round. Default: multiples of the heartbeat. */
    consensus: table({
      proposeMs: timeout.optional(),
      proposeStepMs: timeout.optional(),
      prevoteMs: timeout.optional(),
      prevoteStepMs: timeout.optional(),
      precommitMs: timeout.optional(),
      precommitStepMs: timeout.optional(),
      /** How long a proposal may wait for more transactions. */
      gatherMs: ms(0, 1_000).default(LIMITS.gatherMs as Ms),
    }),
    index: table({
      /** Keeps the index that finds transactions. */
      transactions: z.literal([true, false, 'on-demand'], 'must be true, false or "on-demand"').default('on-demand'),
    }),
    history: table({
      /** Fetches the blocks before a state that was taken from a peer (LE20). */
      fetch: flag.default(true),
      /** AR4: an archive that is asked for them before the peers. */
      from: path.optional(),
      /** RT1: blocks go when they are older, and when the database is larger. Without both, the node keeps all. */
      keep: boundOrAll(duration),
      keepSize: boundOrAll(size),
      /** RT6: `drop` raises no alert, and does not wait, when no other copy lasts. */
      lastCopy: oneOf(['warn', 'drop']).default('warn'),
    }),
    backup: table({
      /** BK10: backups are expected, also if their job never starts. */
      maxAge: duration.optional(),
    }),
    memory: table({
      /** LM6. Default: the limit of the container, if there is one. */
      budgetMiB: z
        .int('must be a whole number of MiB')
        .min(BUDGET_MIB.least, `must be at least ${BUDGET_MIB.least}: a node needs so many MiB`)
        .max(BUDGET_MIB_MAX, `must be at most ${BUDGET_MIB_MAX}: it counts MiB, not bytes`)
        .optional(),
    }),
    /** AR1. The bounds of a file follow from the retention. */
    archive: z
      .strictObject({
        folder: path,
        fileSize: size.refine((bytes) => bytes <= 2 ** 30, 'must be at most 1GiB').optional(),
        every: duration.optional(),
        /** Earlier blocks that the folder lacks raise no alert. With `none`, all blocks are earlier. */
        from: z
          .preprocess(
            (value) => (value === 'none' ? Number.MAX_SAFE_INTEGER : value),
            z.int('must be the height of a block, or "none"').min(1, 'must be at least 1'),
          )
          .prefault(1),
      })
      .optional(),
    log: table({ level: oneOf(['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent']).default('info') }),
    /** Where alerts are posted, and the file with the secret that signs them. */
    alerts: z.strictObject({ webhook: url, secret: path }).optional(),
    /** The foreign engine beside this node. Without it, the chain is Baton's own. */
    engine: engine.optional(),
    debug: table({
      /** Appends every received vote to `votes.jsonl` in the data folder, for checkers to read. */
      voteJournal: flag.default(false),
      /** Milliseconds added to every fsync, for benchmarks. */
      injectFsyncMs: ms(0, 1_000).default(0 as Ms),
      /** How long there must be no obstacle before a master fails back. */
      homeAfterMs: timeout.default(LIMITS.homeAfterMs as Ms),
    }),
    /** The nodes of the network, of all clusters. */
    peers: z
      .array(
        z.strictObject({
          node: name<NodeId>(),
          cluster: name<ClusterId>(),
          /** Where the node listens for peers. */
          address,
          /** RL1: it accepts no connections of other members. */
          dialOnly: flag.optional(),
        }),
        'must be a list of [[peers]] tables',
      )
      .max(LIMITS.clusters * LIMITS.nodesPerCluster)
      .default([]),
  })
}

type Schema = ReturnType<typeof configSchema>

type DeepReadonly<Value> = Value extends string | number | boolean | undefined
  ? Value
  : { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> }

type DeepPartial<Value> = Value extends readonly (infer Item)[]
  ? readonly DeepPartial<Item>[]
  : Value extends object
    ? { readonly [Key in keyof Value]?: DeepPartial<Value[Key]> | undefined }
    : Value

/** A valid file, with absolute paths and the defaults of the schema. */
export type Settings = DeepReadonly<z.output<Schema>>

/** The file as it is written, without its invalid values, so that relations between the valid ones can still be checked. */
export type PartialConfig = DeepPartial<z.input<Schema>> & { readonly engine?: Partial<EngineTable> | undefined }

/** Every table and its keys. The name '' stands for the top level. */
export type KnownKeys = Readonly<Record<string, readonly string[]>>

export function knownKeys({ shape }: Schema): KnownKeys {
  const tables = Object.entries(shape).flatMap(([name, value]) => {
    let inner: z.core.$ZodType = value
    while ('unwrap' in inner) inner = (inner as z.ZodOptional).unwrap()
    return inner instanceof z.ZodObject ? [[name, Object.keys(inner.shape)]] : []
  })
  return { '': Object.keys(shape), ...Object.fromEntries(tables) }
}
