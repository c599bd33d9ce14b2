/** `baton operator create`: signs the tokens of a person or a program, offline, and writes its context (ID7, ID13). */

import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { BatonError } from '@baton/shared/base/errors'
import { operatorName } from '@baton/shared/base/id-schemas'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { OPERATOR_ROLES, type OperatorRole } from '@baton/shared/formats/statements/types'
import { normalizeUrl } from '../../client/node-url.ts'
import { nodeUrls } from '../../client/node-urls.ts'
import { FOUNDING_FILE, readFounding } from '../../operator/network/founding/founding.ts'
import { apiUrlOf, CONTEXT_FILE, signAccess } from '../../operator/network/new-context.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { printJson, printLines } from '../../platform/program/command-io.ts'
import { parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { contextText } from '../../setup/config/context.ts'
import { contextFiles, readContextFiles } from '../../setup/config/context-file.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import { parseTime, printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import { nodeAddressesOn } from '../run/cluster-hosts.ts'
import type { Options } from './commands.ts'

type CreateOptions = Options['operator']['create']

const ROLES: readonly string[] = ['client', ...OPERATOR_ROLES]

/** @throws BatonError BAD_REQUEST, IDENTITY_INVALID, GENESIS_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED, CONFIG_INVALID when the file exists */
export async function operatorCreate(options: CreateOptions): Promise<void> {
  const { cluster, role, name, out, json } = options
  const now = Date.now()
  const expiresAt = parseTime('--expires', options.expires, now)
  if (expiresAt <= now) throw new BatonError('BAD_REQUEST', `--expires ${options.expires} is in the past`)
  if (!ROLES.includes(role)) {
    throw new BatonError('BAD_REQUEST', `--role ${role} is not one of ${ROLES.join(', ')}`)
  }
  const named = operatorName.safeParse(name)
  if (!named.success) throw new BatonError('BAD_REQUEST', `--name "${name}": ${named.error.issues[0]!.message}`)
  const genesis = loadGenesis(options.genesis)
  const [file, contextFile] = [resolve(out), resolve(`${out.replace(/\.token$/, '')}.context.json`)]
  const { urls, ...known } = await addressesOf(genesis, options)
  const holder = { cluster, name, role: role as OperatorRole | 'client', issuedAt: now, expiresAt, urls }
  const access = await signAccess(genesis, holder, await ownerSigner(options), options.ownerChanges)
  const { tokenId: id, operatorToken, apiToken } = access
  // The context of an earlier token of this name is replaced, and any other file is not.
  if (existsSync(contextFile)) readContextFiles([contextFile])
  writeNewFile(
    file,
    `${operatorToken ?? apiToken}
`,
    true,
  )
  replaceFile(contextFile, contextText({ ...known, genesis, clusters: [access] }), true)
  printTime('--expires', 'the token is valid until', expiresAt, options)
  if (json === true)
    return printJson({
      file,
      context: contextFile,
      network: genesis.network,
      cluster,
      name,
      role,
      id,
      issuedAt: now,
      expiresAt,
    })
  printLines(
    `${file} written (mode 0600): ${name}, ${role} of ${cluster}, until ${isoDate(expiresAt)}`,
    `${contextFile} has it too, with ${urls.length === 0 ? 'no address of a node (see --url)' : 'the addresses'} and genesis. To use it: export BATON_CONTEXT=${shellWord(contextFile)}`,
    `to revoke it: baton operator revoke ${id} --cluster ${cluster} --reason TEXT ${genesisOption(options)} --owner-key FILE --authority-url URL`,
  )
}

/** From the options and variables, or else from the context in use, or from the folder of `network init` or `assemble` around genesis. */
async function addressesOf(genesis: Genesis, { url, authorityUrl, cluster, genesis: file }: CreateOptions) {
  const folder = dirname(file)
  const ofInit = [join(folder, CONTEXT_FILE)].filter((path) => existsSync(path))
  const contexts = [readContextFiles(contextFiles()), readContextFiles(ofInit)]
  const context = contexts.find((one) => isDeepStrictEqual(one?.genesis, genesis))
  const founding = existsSync(join(folder, FOUNDING_FILE)) ? await readFounding(folder).catch(() => null) : null
  const founders = founding?.members.flatMap((member) => (member.cluster === cluster ? member.nodes : [])) ?? []
  const listed =
    context?.clusters.find((one) => one.cluster === cluster)?.urls ??
    founders.map(({ address }) => apiUrlOf(nodeAddressesOn(parseAddress(address)!).advertise.api))
  // The variable may name the nodes of another cluster, so it counts only where nothing else is known.
  const typed = url !== undefined || (listed.length === 0 && process.env.BATON_URL) ? nodeUrls(url) : null
  const named = authorityUrl ?? context?.authorityUrl ?? founding?.authorityUrl ?? process.env.BATON_AUTHORITY_URL
  return {
    urls: typed?.map((one) => normalizeUrl(one.includes('://') ? one : apiUrlOf(one))) ?? listed,
    authorityUrl: named ? authorityUrlOf(named) : undefined,
    ca: process.env.BATON_API_CA ? readText(process.env.BATON_API_CA) : context?.ca,
  }
}
