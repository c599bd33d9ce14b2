import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { loadConfig } from '../../daemon/load-config.ts'
import type { IdentityFiles } from '../../setup/config/check-files.ts'
import type { NodeConfig } from '../../setup/config/types.ts'

/** Of the nodes in a folder of `baton network init`; at least one. @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID */
export function configsIn(folder: string, identity: IdentityFiles = 'there'): readonly NodeConfig[] {
  const nodes = join(folder, 'nodes')
  const files = existsSync(nodes) ? readdirSync(nodes).map((name) => join(nodes, name, 'baton.toml')) : []
  const found = files.filter((file) => existsSync(file)).sort()
  if (found.length === 0) {
    throw new BatonError('CONFIG_UNREADABLE', `${folder} has no nodes`, {
      why: 'the folder has no nodes/NAME/baton.toml',
      remedy: 'name the folder that `baton network init` wrote with --out',
    })
  }
  return found.map((file) => {
    const config = loadConfig(file, identity)
    if (config.ok) return config.value
    throw config.error
  })
}
