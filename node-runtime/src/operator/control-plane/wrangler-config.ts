/** The wrangler.toml of a network's control plane. */

import { parse } from 'smol-toml'
import { bareHost, isLoopback } from '../../platform/sockets/address.ts'
import { COMPATIBILITY_DATE } from './miniflare-options.ts'
import { GENESIS_FILE, MAIN_MODULE } from './worker-modules.ts'

/** For `wrangler deploy --secrets-file`. The ending keeps it out of git. */
export const SECRETS_FILE = 'secrets.key.json'
/** With the tag, an old Node gets an error. Without it, npx takes an old wrangler that cannot deploy this Worker. */
export const WRANGLER = 'wrangler@latest'
/** Limit of the platform for the name of a Worker. */
const NAME_CHARACTERS_MAX = 63

/** Where Cloudflare keeps the registries. */
export interface Whereabouts {
  readonly location?: string | undefined
  readonly jurisdiction?: string | undefined
}

export interface WranglerOptions extends Whereabouts {
  readonly network: string
  /** The address that the nodes use; it decides the Worker's name or domain. */
  readonly authorityUrl: string
  /** Name of a Worker that exists; default: chosen by the other two. */
  readonly name?: string | undefined
  /** A few minutes of three nodes fit the free plan. */
  readonly isTrial?: boolean
}

export function secretsText(authorityKeyJwk: string): string {
  return `${JSON.stringify({ AUTHORITY_KEY: authorityKeyJwk })}\n`
}

/** Null unless `wrangler dev` could serve this address. */
export function localAddressOf(authorityUrl: string): { readonly ip: string; readonly port: number } | null {
  const { protocol, hostname, port } = new URL(authorityUrl)
  if (protocol !== 'http:' || !isLoopback(hostname)) return null
  return { ip: bareHost(hostname), port: Number(port || 80) }
}

const PAID_PLAN = `# This is the default of the paid plan. The free plan refuses the setting, and so the deploy.
[limits]
cpu_ms = 30_000

`

export function wranglerConfig(options: WranglerOptions): string {
  const { network, location, jurisdiction } = options
  const { name, domain } = placeOf(options)
  const local = localAddressOf(options.authorityUrl)
  return `# The control plane of network ${network}. The account needs the plan Workers Paid. Run in this folder, with Node 22 or newer:
#   npx ${WRANGLER} deploy --secrets-file FILE
# Only the first deploy needs FILE, which has the authority's key. After baton network init, it is ../authority/${SECRETS_FILE}.

# Keep the name: a new one makes a new, empty control plane.
name = "${name}"
main = "${MAIN_MODULE}"
compatibility_date = "${COMPATIBILITY_DATE}"
send_metrics = false
${domain === null ? '' : `# The nodes use this address. Its domain must be in your Cloudflare account.\nroutes = [{ pattern = "${domain}", custom_domain = true }]\n`}${local === null ? '' : `\n# For npx wrangler dev, which reads the key from .dev.vars.\n[dev]\nip = "${local.ip}"\nport = ${local.port}\n`}
[vars]
# Alerts are posted to ALERT_WEBHOOK, signed with the secret ALERT_WEBHOOK_SECRET of 16 characters or more. Add that name to \`required\` below.
# ALERT_WEBHOOK = "https://alerts.example.org/baton"
# Where the registries are kept. Choose before the first deploy: a later hint moves nothing, and another jurisdiction is refused.
${location === undefined ? '# LOCATION_HINT = "weur"' : `LOCATION_HINT = "${location}"`}
${jurisdiction === undefined ? '# JURISDICTION = "eu"' : `JURISDICTION = "${jurisdiction}"`}
${options.name === undefined ? `# The JURISDICTION of the first deploy, or "none". Never change it afterwards.\nFIRST_JURISDICTION = "${jurisdiction ?? 'none'}"\n` : ''}
[secrets]
required = ["AUTHORITY_KEY"]

${options.isTrial ? '' : PAID_PLAN}# By default, a registry that is busy would keep its old code and key for five minutes.
[durable_objects.code_update_strategy]
mode = "immediate"

[observability]
enabled = true

# An invocation log for each frame of each node would cost more than all the rest. Warnings and errors are still logged.
[observability.logs]
enabled = true
invocation_logs = false

[[rules]]
type = "Text"
globs = ["**/${GENESIS_FILE}"]
fallthrough = true

[[durable_objects.bindings]]
name = "CLUSTER_AUTHORITY"
class_name = "ClusterAuthority"

[[durable_objects.bindings]]
name = "NETWORK_DIRECTORY"
class_name = "NetworkDirectory"

[exports.ClusterAuthority]
type = "durable-object"
storage = "sqlite"

[exports.NetworkDirectory]
type = "durable-object"
storage = "sqlite"
`
}

interface Settings {
  readonly vars?: Readonly<Record<string, unknown>>
  readonly limits?: { readonly cpu_ms?: number }
  readonly durable_objects?: { readonly code_update_strategy?: { readonly mode?: string } }
  readonly observability?: { enabled?: boolean; logs?: { enabled?: boolean; invocation_logs?: boolean } }
}

/** Null for a text that wrangler will refuse. */
function settingsIn(config: string): Settings | null {
  try {
    return parse(config)
  } catch {
    return null
  }
}

/** What Cloudflare does with the wrangler.toml of an earlier version, or with an edited one, and how to prevent it. */
export function flawsOf(config: string): readonly string[] {
  const settings = settingsIn(config)
  if (settings === null) return []
  const { limits, durable_objects: objects, observability: { enabled, logs } = {} } = settings
  const logsInvocations = (logs?.enabled ?? enabled) === true && logs?.invocation_logs !== false
  return [
    logsInvocations &&
      'logs and bills every frame of every node: add `invocation_logs = false` under `[observability.logs]`',
    objects?.code_update_strategy?.mode !== 'immediate' &&
      'brings a deploy to the registries up to five minutes late: add `mode = "immediate"` under `[durable_objects.code_update_strategy]`',
    limits?.cpu_ms === undefined &&
      'accepts the free plan, whose daily limits stop all failovers: add `cpu_ms = 30_000` under `[limits]`',
  ].filter((flaw) => flaw !== false)
}

/** The names under `[vars]`. */
export function variablesIn(config: string): readonly string[] {
  return Object.keys(settingsIn(config)?.vars ?? {})
}

/** What `options` ask for and `config` lacks; null if it has all of that. */
export function lackingPlace(config: string, options: WranglerOptions): string | null {
  const vars = settingsIn(config)?.vars ?? {}
  for (const [key, value] of Object.entries({ LOCATION_HINT: options.location, JURISDICTION: options.jurisdiction }))
    if (value !== undefined && vars[key] !== value) return `${key} = "${value}" under [vars]`
  const { name, domain } = placeOf(options)
  const isNamed = options.name !== undefined || new URL(options.authorityUrl).hostname.endsWith('.workers.dev')
  if (isNamed && ![`"${name}"`, `'${name}'`].some((quoted) => config.includes(quoted))) return `the name ${name}`
  return domain === null || config.includes(domain) ? null : `the domain ${domain}`
}

/** The first label of a workers.dev address is the name of the Worker. Any other name on the usual port is a custom domain. */
function placeOf({ network, authorityUrl, name }: WranglerOptions): {
  readonly name: string
  readonly domain: string | null
} {
  const { protocol, hostname, port } = new URL(authorityUrl)
  const isEdge = protocol === 'https:' && port === '' && /^[a-z0-9-]+(\.[a-z0-9-]+)+$/.test(hostname)
  const isWorkersDev = isEdge && hostname.endsWith('.workers.dev')
  const usual = isWorkersDev ? hostname.split('.')[0]! : `baton-${network}`.slice(0, NAME_CHARACTERS_MAX)
  return {
    name: name ?? usual.replace(/-+$/, ''),
    domain: isEdge && !isWorkersDev && /[a-z]$/.test(hostname) ? hostname : null,
  }
}
