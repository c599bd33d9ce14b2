import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { exportPrivateJwk, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Jws } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { describePlace, OUTSIDE } from '@baton/shared/insight/control-plane-site'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { bundledWorker } from '../../operator/control-plane/bundled-worker.ts'
import { controlPlaneFiles, siteIn } from '../../operator/control-plane/folder.ts'
import { CHANGES_FILE, GENESIS_FILE, SITE_FILE } from '../../operator/control-plane/worker-modules.ts'
import {
  flawsOf,
  lackingPlace,
  SECRETS_FILE,
  secretsText,
  variablesIn,
  WRANGLER,
  type WranglerOptions,
} from '../../operator/control-plane/wrangler-config.ts'
import { FOUNDING_FILE, readFounding } from '../../operator/network/founding/founding.ts'
import { NO_LOCATION } from '../../operator/network/next-steps.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { VERSION } from '../../platform/program/version.ts'
import { quoted } from '../../platform/text/invisible.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { genesisTextIn } from '../../setup/config/genesis-file.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { readKeyFile } from '../../setup/identity/key-file.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'

/** What this version of Baton brings. Everything else in the folder belongs to its owner once it exists. */
const REPLACED: readonly string[] = ['index.js', 'baton.js']

/** @throws BatonError GENESIS_INVALID, BAD_REQUEST */
export async function write(folder: string, options: Options['controlPlane']['write']): Promise<void> {
  const own = join(folder, GENESIS_FILE)
  const file = options.genesis ?? own
  const genesis = loadGenesis(file)
  if (existsSync(own) && genesisHash(sha256, loadGenesis(own)) !== genesisHash(sha256, genesis)) {
    throw new BatonError('GENESIS_INVALID', `${own} is the genesis of another network than ${file}`, {
      why: 'a control plane serves one network',
      remedy: 'name a new folder',
    })
  }
  const config = join(folder, 'wrangler.toml')
  const isNew = !existsSync(config)
  if (isNew && options.authorityUrl === undefined) {
    throw new BatonError('BAD_REQUEST', `${folder} has no wrangler.toml yet, so --authority-url is needed`)
  }
  if (options.site !== undefined && !id.siteId.safeParse(options.site).success) {
    throw new BatonError('BAD_REQUEST', `--site ${quoted(options.site)} is not the name of a site`, {
      remedy: `give a site of the nodes, or ${OUTSIDE}`,
    })
  }
  const site = options.site ?? siteIn(folder) ?? (await agreedSite(dirname(file), genesis))
  const siteFile = join(folder, SITE_FILE)
  const isSaid = existsSync(siteFile) && readText(siteFile).trim() === (site ?? '')
  const replaced = isSaid ? REPLACED : [...REPLACED, SITE_FILE]
  const authorityUrl = authorityUrlOf(options.authorityUrl ?? 'http://localhost')
  const { name, location, jurisdiction } = options
  const place = { network: genesis.network, authorityUrl, name, location, jurisdiction }
  if (!isNew) requirePlace(config, place)
  const key = options.authorityKey === undefined ? null : await acceptedKey(options.authorityKey, genesis, folder)
  const files = controlPlaneFiles({
    ...place,
    site,
    genesisText: genesisTextIn(file),
    worker: await bundledWorker(),
  })
  const missing = files.filter(({ path }) => !existsSync(join(folder, path)))
  const due = files.filter((file) => replaced.includes(file.path) || missing.includes(file))
  writeNewFiles(folder, missing)
  for (const file of due) if (!missing.includes(file)) replaceFile(join(folder, file.path), file.content)
  if (key !== null) replaceFile(join(folder, SECRETS_FILE), secretsText(await exportPrivateJwk(key)), true)
  for (const flaw of flawsOf(readText(config))) process.stderr.write(`warning: with ${config}, Cloudflare ${flaw}\n`)
  const written = [...due.map(({ path }) => path), ...(key === null ? [] : [SECRETS_FILE])]
  if (options.json) printJson({ folder, version: VERSION, written, site: site ?? null })
  else {
    const deploy =
      key === null
        ? `\`npx ${WRANGLER} deploy\` there.${isNew && name === undefined ? ' The first deploy needs the key: repeat this command with --authority-key.' : ''}`
        : `\`npx ${WRANGLER} deploy --secrets-file ${SECRETS_FILE}\` there, and then delete that file. Keep the authority's key itself offline: a lost control plane needs it.`
    print(`${folder} has Baton ${VERSION}: ${written.join(', ')} written. Deploy it with ${deploy}`)
    if (key === null)
      print(`Or run it on a host of your own: baton control-plane run ${shellWord(folder)} --authority-key FILE`)
    if (!variablesIn(readText(config)).includes('LOCATION_HINT')) print(NO_LOCATION)
    print(
      site === undefined
        ? `It is unknown where the control plane runs, and so what the loss of a site does. Say it with --site SITE, or --site ${OUTSIDE}.`
        : `From its next deploy or start on, the control plane says that it runs ${describePlace(site)}.${site === OUTSIDE ? '' : ' If no node is at that site, this counts as unknown: check it with `baton network check`.'}`,
    )
  }
}

/** @throws BatonError BAD_REQUEST when an option would have no effect */
function requirePlace(config: string, place: WranglerOptions): void {
  const lacking = lackingPlace(readText(config), place)
  if (lacking === null) return
  throw new BatonError('BAD_REQUEST', `${config} does not have ${lacking}: nothing was written`, {
    why: 'the command never changes an existing wrangler.toml',
    remedy:
      'leave out --name and --authority-url, or --location and --jurisdiction. To change the address or the place, edit the file; a new name makes a new, empty control plane',
  })
}

/** A deploy would hand any key to Cloudflare, and succeed, but the control plane would then serve nobody. @throws BatonError IDENTITY_INVALID */
async function acceptedKey(file: string, genesis: Genesis, folder: string): Promise<KeyPair> {
  const key = await readKeyFile(file)
  const changes = join(folder, CHANGES_FILE)
  const lines = existsSync(changes) ? readText(changes).split(/\s+/).filter(Boolean) : []
  const book = new NoticeBook(genesis)
  for (const { notice } of (await book.verifyAll(lines as Jws[], null)).verified) book.add(notice)
  if (book.trust.authorityKeys.includes(key.publicKey)) return key
  throw new BatonError('IDENTITY_INVALID', `${file} is not a key of this network's authority: nothing was written`, {
    remedy: `give the authority's key. For a new one, first add what the owners have signed to ${changes}`,
  })
}

/** What the members have agreed on, if genesis lies in the folder of its founding. */
async function agreedSite(folder: string, genesis: Genesis): Promise<string | undefined> {
  if (!existsSync(join(folder, FOUNDING_FILE))) return undefined
  const founding = await readFounding(folder)
  return isDeepStrictEqual(founding.genesis, genesis) ? founding.controlPlaneSite : undefined
}
