/** The TOML file as written: shapes and single values. Relations between values are in `relations.ts`. */

import { NAME_PATTERN } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { z } from 'zod'
import { parseAddress, whyNoAddress } from '../../platform/sockets/address.ts'

const name = z
  .string('must be a name in quotes')
  .regex(NAME_PATTERN, 'must be 1 to 63 lower-case letters, digits and inner hyphens')
const path = z.string('must be a path in quotes').min(1, 'must not be empty')
/** Matches the path of a module, not the name of a built-in application. */
export const APPLICATION_FILE = /[/\\]|\.[cm]?[jt]s$/
const application = z
  .string('must be a name or the path of a module in quotes')
  .refine(
    (text) => NAME_PATTERN.test(text) || APPLICATION_FILE.test(text),
    'must be the name in genesis, or the path of a module such as "./mine.js"',
  )
const address = z
  .string('must be "host:port" in quotes')
  .refine((text) => parseAddress(text) !== null, { error: ({ input }) => whyNoAddress(String(input)) })
const hostName = z
  .string('must be a name in quotes')
  .regex(/^[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,252})$/, 'must be a host name without a port, such as "ledger.example.org"')
const ms = (least: number, most: number) =>
  z
    .int('must be a whole number of milliseconds')
    .min(least, `must be at least ${least} ms`)
    .max(most, `must be at most ${most} ms`)
const timing = ms(1, 600_000)
const url = z
  .string('must be an address in quotes')
  .refine(
    (text) => /^https?:\/\/[^\s/]+(?:\/[^\s?#]*)?$/.test(text) && URL.canParse(text),
    'must be an http:// or https:// address',
  )

const command = z
  .array(z.string(), 'must be a list: the program and its arguments, each in quotes')
  .min(1, 'must name a program')
  .max(64, 'must have at most 63 arguments')

export const configSchema = z.strictObject({
  node: name,
  cluster: name,
  site: name,
  data: path,
  genesis: path,
  key: path,
  certificate: path,
  application: application.optional(),
  listen: z.strictObject({ peer: address, api: address }),
  advertise: z.strictObject({ peer: address.optional(), api: address.optional() }).optional(),
  links: z
    .strictObject({
      dialOnly: z.boolean('must be true or false').optional(),
      relays: z
        .array(address, 'must be a list of "host:port"')
        .max(LIMITS.relays, `must name at most ${LIMITS.relays} relays`)
        .refine((relays) => new Set(relays).size === relays.length, 'must not name a relay twice')
        .optional(),
      proxy: z.boolean('must be true or false').optional(),
    })
    .optional(),
  api: z
    .strictObject({
      names: z.array(hostName, 'must be a list of host names').max(LIMITS.apiNames).optional(),
      certificate: path.optional(),
      key: path.optional(),
      clientAuthority: path.optional(),
      tokens: path.optional(),
    })
    .optional(),
  authority: z.strictObject({ url }).optional(),
  timing: z
    .strictObject({
      preset: z.enum(['fast', 'lan', 'metro', 'wan'], 'must be "fast", "lan", "metro" or "wan"').optional(),
      heartbeatMs: timing.optional(),
      suspectAfterMs: timing.optional(),
      masterTtlMs: timing.optional(),
    })
    .optional(),
  replication: z
    .strictObject({
      durability: z.enum(['preferred', 'required'], 'must be "preferred" or "required"').optional(),
      syncReplicas: z
        .int('must be a whole number')
        .min(0, 'must not be negative')
        .max(LIMITS.nodesPerCluster - 1, `must be at most ${LIMITS.nodesPerCluster - 1}`)
        .optional(),
    })
    .optional(),
  election: z
    .strictObject({
      priority: z
        .int('must be a whole number')
        .min(0, 'must not be negative')
        .max(1_000, 'must be at most 1000')
        .optional(),
      noFailover: z.boolean('must be true or false').optional(),
      home: z.union([name, z.boolean()], 'must be true, false or the name of a site in quotes').optional(),
    })
    .optional(),
  consensus: z
    .strictObject({
      proposeMs: timing.optional(),
      proposeStepMs: timing.optional(),
      prevoteMs: timing.optional(),
      prevoteStepMs: timing.optional(),
      precommitMs: timing.optional(),
      precommitStepMs: timing.optional(),
      gatherMs: ms(0, 1_000).optional(),
    })
    .optional(),
  index: z
    .strictObject({
      transactions: z.literal([true, false, 'on-demand'], 'must be true, false or "on-demand"').optional(),
    })
    .optional(),
  history: z.strictObject({ fetch: z.boolean('must be true or false').optional() }).optional(),
  log: z
    .strictObject({
      level: z
        .enum(
          ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'],
          'must be "trace", "debug", "info", "warn", "error", "fatal" or "silent"',
        )
        .optional(),
    })
    .optional(),
  alerts: z.strictObject({ webhook: url, secret: path }).optional(),
  engine: z
    .strictObject({
      kind: z.enum(['cometbft', 'exec'], 'must be "cometbft" or "exec"'),
      home: path.optional(),
      key: path.optional(),
      passphrase: path.optional(),
      program: z
        .union([path, command], 'must be a program in quotes, or a list: the program and its arguments')
        .optional(),
      signer: address.optional(),
      rpc: url.optional(),
      chain: z.string('must be the id of the chain in quotes').min(1, 'must not be empty').optional(),
      trustNetwork: z.boolean('must be true or false').optional(),
      fence: command.optional(),
      promote: command.optional(),
      demote: command.optional(),
      probe: command.optional(),
      commandMs: ms(100, 3_600_000).optional(),
    })
    .optional(),
  debug: z
    .strictObject({
      voteJournal: z.boolean('must be true or false').optional(),
      injectFsyncMs: ms(0, 1_000).optional(),
      homeAfterMs: timing.optional(),
    })
    .optional(),
  peers: z
    .array(
      z.strictObject({ node: name, cluster: name, address, dialOnly: z.boolean('must be true or false').optional() }),
      'must be a list of [[peers]] tables',
    )
    .max(LIMITS.clusters * LIMITS.nodesPerCluster)
    .optional(),
})

export type RawConfig = z.infer<typeof configSchema>

/** Every table and its keys, for suggestions. The key '' holds the top level. */
export const KNOWN_KEYS: Readonly<Record<string, readonly string[]>> = {
  '': Object.keys(configSchema.shape),
  listen: Object.keys(configSchema.shape.listen.shape),
  advertise: Object.keys(configSchema.shape.advertise.unwrap().shape),
  links: Object.keys(configSchema.shape.links.unwrap().shape),
  api: Object.keys(configSchema.shape.api.unwrap().shape),
  authority: Object.keys(configSchema.shape.authority.unwrap().shape),
  timing: Object.keys(configSchema.shape.timing.unwrap().shape),
  replication: Object.keys(configSchema.shape.replication.unwrap().shape),
  election: Object.keys(configSchema.shape.election.unwrap().shape),
  consensus: Object.keys(configSchema.shape.consensus.unwrap().shape),
  index: Object.keys(configSchema.shape.index.unwrap().shape),
  history: Object.keys(configSchema.shape.history.unwrap().shape),
  log: Object.keys(configSchema.shape.log.unwrap().shape),
  alerts: Object.keys(configSchema.shape.alerts.unwrap().shape),
  engine: Object.keys(configSchema.shape.engine.unwrap().shape),
  debug: Object.keys(configSchema.shape.debug.unwrap().shape),
  peers: Object.keys(configSchema.shape.peers.unwrap().element.shape),
}
