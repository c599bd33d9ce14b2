/** The folder `control-plane/` of a network: `wrangler deploy` takes it as it is, and `baton control-plane run` serves it. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { SiteId } from '@baton/shared/base/ids'
import type { FileToWrite } from '../../platform/files/write-files.ts'
import { unitText } from '../../platform/program/systemd-unit.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { readGenesis } from '../../setup/config/genesis-file.ts'
import { CHANGES_FILE, type DeployedNetwork, GENESIS_FILE, SITE_FILE, workerModules } from './worker-modules.ts'
import { type WranglerOptions, wranglerConfig } from './wrangler-config.ts'

const UNIT = 'baton-control-plane'
/** Everything in it that can be secret: what `wrangler dev` reads, and the databases of `baton control-plane run`. */
const IGNORED = '.dev.vars*\n.env*\n.wrangler/\nnode_modules/\n*.key.json\n*.log\ndata/\n'

export interface ControlPlaneFolder extends WranglerOptions {
  readonly genesisText: string
  /** Text of the bundled Worker. */
  readonly worker: string
  readonly site?: string | undefined
}

export function controlPlaneFiles({ genesisText, worker, site, ...options }: ControlPlaneFolder): FileToWrite[] {
  const modules = workerModules(worker, { genesis: genesisText, authorityChanges: '', site })
  return [
    { path: 'wrangler.toml', content: wranglerConfig(options) },
    { path: '.gitignore', content: IGNORED },
    { path: `${UNIT}.service`, content: controlPlaneUnit(options.network) },
    ...Object.entries(modules).map(([path, { contents }]) => ({ path, content: contents })),
  ]
}

/** For `baton control-plane run` on a host of its own. @param network null for the unit of the deb and the rpm */
export function controlPlaneUnit(network: string | null): string {
  const folder = `/var/lib/${UNIT}`
  const isPackaged = network === null
  return unitText({
    name: UNIT,
    user: UNIT,
    description: `Baton control plane${isPackaged ? '' : ` of network ${network}`}`,
    needs: isPackaged ? `${folder}/authority.key.json` : undefined,
    start: `${isPackaged ? '/usr/bin/' : ''}baton control-plane run ${folder} --authority-key ${folder}/authority.key.json`,
    folder,
    first: [
      'Put authority.key.json beside this file.',
      'Put its TLS certificate there too, as tls.pem and tls.key. Without them it listens only on loopback, for a proxy on this host.',
    ],
    stop: 'Registries are written before they are answered, so a stop loses nothing.',
  })
}

/** @throws BatonError GENESIS_INVALID */
export function readControlPlane(folder: string): DeployedNetwork {
  const file = join(folder, GENESIS_FILE)
  const genesis = readGenesis(file)
  if (!genesis.ok) throw genesis.error
  const changes = join(folder, CHANGES_FILE)
  return {
    genesis: readText(file),
    authorityChanges: existsSync(changes) ? readText(changes) : '',
    site: siteIn(folder),
  }
}

/** Undefined: the folder does not say where the control plane runs. @throws BatonError CONFIG_INVALID */
export function siteIn(folder: string): SiteId | undefined {
  const file = join(folder, SITE_FILE)
  const text = existsSync(file) ? readText(file).trim() : ''
  const site = id.siteId.safeParse(text).data
  if (site !== undefined || text === '') return site
  throw new BatonError('CONFIG_INVALID', `${file} does not have the name of a site`, {
    remedy: `run: baton control-plane write ${shellWord(folder)} --site SITE`,
  })
}
