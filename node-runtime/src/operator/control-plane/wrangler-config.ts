/** The wrangler.toml of a network's control plane. */
import { parse } from 'smol-toml'
import { COMPATIBILITY_DATE } from './miniflare-options.ts'
import { GENESIS_FILE, MAIN_MODULE } from './worker-modules.ts'

/** Limit of the platform for the name of a Worker. */
const NAME_CHARACTERS_MAX = 63

export interface WranglerOptions {
  readonly network: string
  /** The address that the nodes use; it decides the Worker's name or domain. */
  readonly authorityUrl: string
  /** Name of a Worker that exists; default: chosen by the other two. */
  readonly name?: string | undefined
}

export function wranglerConfig(options: WranglerOptions): string {
  const { network } = options
  const { name, domain } = placeOf(options)
  return `# The control plane of network ${network}. The account needs the plan Workers Paid. Run in this folder:
#   npx wrangler deploy
#   npx wrangler secret put AUTHORITY_KEY < KEY-FILE
# KEY-FILE has the authority's key. After baton network init, it is ../authority/authority.key.json.

# Keep the name: a new one makes a new, empty control plane.
name = "${name}"
main = "${MAIN_MODULE}"
compatibility_date = "${COMPATIBILITY_DATE}"
send_metrics = false
${domain === null ? '' : `# The nodes use this address. Its domain must be in your Cloudflare account.\nroutes = [{ pattern = "${domain}", custom_domain = true }]\n`}
[vars]
# Alerts are posted to ALERT_WEBHOOK, signed with the secret ALERT_WEBHOOK_SECRET of 16 characters or more.
# ALERT_WEBHOOK = "https://alerts.example.org/baton"
# Where the registries are kept. Choose before the first deploy: a later hint moves nothing, and another jurisdiction is refused.
# LOCATION_HINT = "weur"
# JURISDICTION = "eu"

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

/** True for the wrangler.toml of version 0.2.0, and of whoever has switched these logs on. False for a text that wrangler will refuse. */
export function logsInvocations(config: string): boolean {
  try {
    const { observability: { enabled, logs } = {} } = parse(config) as {
      readonly observability?: { enabled?: boolean; logs?: { enabled?: boolean; invocation_logs?: boolean } }
    }
    return (logs?.enabled ?? enabled) === true && logs?.invocation_logs !== false
  } catch {
    return false
  }
}

/** The names under `[vars]`. Empty for a text that wrangler will refuse. */
export function variablesIn(config: string): readonly string[] {
  try {
    return Object.keys(parse(config).vars ?? {})
  } catch {
    return []
  }
}

/** The name or domain that `options` ask for and `config` lacks; null if it has both. */
export function lackingPlace(config: string, options: WranglerOptions): string | null {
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
