/**
 * Genesis and the owners' changes as files of the deployed Worker. The platform limits a variable to 5 KB, which the genesis of eleven members
 * exceeds.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import * as id from '@baton/shared/base/id-schemas'
import type { SiteId } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash, parseGenesis } from '@baton/shared/formats/genesis/schema'

export interface DeployedFiles {
  /** The text of genesis.json; empty when the variable GENESIS has it. */
  readonly genesis: string
  /** Lines as in the variable AUTHORITY_CHANGES, in addition to it. */
  readonly authorityChanges: string
  /** The text of site.txt: where this control plane runs. Empty or absent: unknown. */
  readonly site?: string
}

let deployed: DeployedFiles = { genesis: '', authorityChanges: '' }

/**
 * Must be called while the Worker loads, before its first request.
 * @throws Error CP9: Cloudflare then refuses the deploy, and the present version goes on
 */
export function deployWith(files: DeployedFiles): void {
  const site = files.site?.trim() ?? ''
  if (site !== '' && !id.siteId.safeParse(site).success)
    throw new Error('site.txt does not have the name of a site: run `baton control-plane write --site`')
  deployed = files
}

export function deployedFiles(): DeployedFiles {
  return deployed
}

/** Reads genesis from the file, the variable, or both, if they are the same. */
export function readDeployedGenesis(file: string, variable: string): Result<Genesis> {
  const read = Object.entries({ 'genesis.json': file, GENESIS: variable }).filter(([, text]) => text !== '')
  let first: Genesis | null = null
  for (const [name, text] of read) {
    const parsed = parseGenesis(text)
    if (!parsed.ok) return failure(parsed.code, `${name}: ${parsed.why}`)
    if (first !== null && genesisHash(sha256, first) !== genesisHash(sha256, parsed.value)) {
      return failure('GENESIS_INVALID', 'genesis.json and the variable GENESIS are of different networks')
    }
    first = parsed.value
  }
  return first === null ? failure('GENESIS_INVALID', 'GENESIS is not set') : success(first)
}

/** Undefined: unknown. */
export function deployedSite(): SiteId | undefined {
  return id.siteId.safeParse(deployed.site?.trim()).data
}
