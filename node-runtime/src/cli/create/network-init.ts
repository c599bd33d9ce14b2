import { relative } from 'node:path'
import type { RulesVersion } from '@baton/shared/core/ledger/execution/rules-votes'
import { BatonError } from '@baton/shared/errors'
import { type Genesis, type GenesisAudit, TIMING_PRESETS, type TimingPreset } from '@baton/shared/genesis'
import { bundledWorker } from '../../control-plane/bundled-worker.ts'
import { authorityUrlOf } from '../../http/authority-url.ts'
import { addressesFrom } from '../../network/addresses.ts'
import { createNetwork } from '../../network/init.ts'
import { LAYOUTS, type LayoutName, planLayout } from '../../network/layouts.ts'
import { nextSteps } from '../../network/next-steps.ts'
import { withMajorities } from '../../network/plan.ts'
import { type OutputOptions, print, printJson } from '../../program/command-io.ts'
import { readText } from '../../text/read-text.ts'

export interface NetworkInitOptions extends OutputOptions {
  readonly network: string
  readonly out: string
  readonly authorityUrl: string
  readonly layout: string
  readonly clusters?: readonly string[]
  readonly sites?: readonly string[]
  readonly preferredSite?: string
  readonly nodesPerCluster: number
  readonly host: string
  readonly basePort: number
  readonly preset: string
  readonly durability: string
  readonly audit?: string
  readonly settings?: string
  readonly rules: string
  readonly majority?: readonly string[]
}

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function networkInit(options: NetworkInitOptions): Promise<void> {
  const { network, out, nodesPerCluster, host, basePort } = options
  const authorityUrl = authorityUrlOf(options.authorityUrl)
  const layout = oneOf('--layout', options.layout, LAYOUTS) as LayoutName
  const planned = planLayout({
    layout,
    nodesPerCluster,
    ...(options.clusters === undefined ? {} : { clusters: options.clusters }),
    ...(options.sites === undefined ? {} : { sites: options.sites }),
  })
  const clusters = withMajorities(planned, options.majority ?? [])
  const files = await createNetwork({
    network,
    out,
    clusters,
    addressOf: addressesFrom(host, basePort, clusters),
    authorityUrl,
    worker: await bundledWorker(),
    preset: oneOf('--preset', options.preset, Object.keys(TIMING_PRESETS)) as TimingPreset,
    policy: { durability: oneOf('--durability', options.durability, ['preferred', 'required']) as 'preferred' },
    rules: Number(oneOf('--rules', options.rules, ['1', '2', '3'])) as RulesVersion,
    ...(options.preferredSite === undefined ? {} : { preferredSite: options.preferredSite }),
    ...(options.audit === undefined ? {} : { audit: readPart<GenesisAudit>('--audit', options.audit) }),
    ...(options.settings === undefined
      ? {}
      : { ledgerSettings: readPart<Genesis['settings']>('--settings', options.settings) }),
  })
  if (options.json) {
    printJson({
      network,
      folder: files.folder,
      genesis: files.genesisFile,
      authorityKey: files.authorityKeyFile,
      owners: files.owners,
      nodes: files.nodes.map(({ node, cluster, site, configFile, peerAddress, apiAddress }) => {
        return { node, cluster, site, config: configFile, peer: peerAddress, api: apiAddress }
      }),
    })
  } else print(nextSteps(files, { folder: relative(process.cwd(), files.folder) || '.', authorityUrl }))
}

/** The content is checked with the rest of genesis. */
function readPart<Part>(option: string, file: string): Part {
  try {
    return JSON.parse(readText(file)) as Part
  } catch (error) {
    throw new BatonError('BAD_REQUEST', `${option} ${file} cannot be read as JSON: ${(error as Error).message}`)
  }
}

function oneOf(option: string, value: string, known: readonly string[]): string {
  if (known.includes(value)) return value
  throw new BatonError('BAD_REQUEST', `${option} ${value} is not one of ${known.join(', ')}`, {
    remedy: 'see `baton network init --help`',
  })
}
