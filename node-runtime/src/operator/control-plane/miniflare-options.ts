/** The settings of wrangler.toml, as options of miniflare. */
import type { MiniflareOptions, WorkerdStructuredLog } from 'miniflare'
import { type DeployedNetwork, MAIN_MODULE, workerModules } from './worker-modules.ts'

export interface AuthorityWorker {
  /** Of the loopback interface; 0: any free one. */
  readonly port: number
  /** Text of the bundled Worker. */
  readonly script: string
  /** Absolute path of the folder for the databases of the Durable Objects. */
  readonly databases: string
  readonly network: DeployedNetwork
  /** Text of the authority's private JWK. */
  readonly authorityKeyJwk: string
  readonly alerts?: AlertTarget | undefined
  /** RG14: an idle object stays in memory. Otherwise SQLite deletes its journal, and needs new space for the next decision. */
  readonly keepsOpen?: boolean
  readonly onLog: (log: WorkerdStructuredLog) => void
}

/** Alerts are posted to `url`, signed with `secret`. */
export interface AlertTarget {
  readonly url: string
  readonly secret: string
}

/** Part of the path of the databases, so it must not change. */
const NAME = 'authority'
/** Must equal the date in wrangler.toml. */
export const COMPATIBILITY_DATE = '2026-10-23'
const DURABLE_OBJECT = { type: 'durable-object', storage: 'sqlite' } as const

export function miniflareOptions(worker: AuthorityWorker): MiniflareOptions {
  const object = { ...DURABLE_OBJECT, unsafePreventEviction: worker.keepsOpen === true }
  return {
    host: '127.0.0.1',
    port: worker.port,
    resourcePersistencePath: worker.databases,
    handleStructuredLogs: worker.onLog,
    // No downloads, no telemetry, no registry outside the folder, and no callback into this process for each request.
    cf: false,
    telemetry: { enabled: false },
    enableDevRegistry: false,
    logRequests: false,
    workers: [
      {
        config: {
          name: NAME,
          compatibilityDate: COMPATIBILITY_DATE,
          manifest: { mainModule: MAIN_MODULE, modules: workerModules(worker.script, worker.network) },
          env: {
            AUTHORITY_KEY: { type: 'text', value: worker.authorityKeyJwk },
            ALERT_WEBHOOK: { type: 'text', value: worker.alerts?.url ?? '' },
            ALERT_WEBHOOK_SECRET: { type: 'text', value: worker.alerts?.secret ?? '' },
            CLUSTER_AUTHORITY: { type: 'durable-object', worker: NAME, exportName: 'ClusterAuthority' },
            NETWORK_DIRECTORY: { type: 'durable-object', worker: NAME, exportName: 'NetworkDirectory' },
          },
          exports: { ClusterAuthority: object, NetworkDirectory: object },
        },
        dev: { cacheAPI: false },
      },
    ],
  }
}
