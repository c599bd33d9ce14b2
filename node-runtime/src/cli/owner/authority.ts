/** ID1: owners of more than two thirds of the clusters replace the keys of the authority. Each signs on its own machine. */

import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { explainIssues, parseJson } from '@baton/shared/base/json-text'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { authorityKeys as schema } from '@baton/shared/formats/statements/schemas'
import type { AuthorityKeys } from '@baton/shared/formats/statements/types'
import * as z from 'zod'
import { reasonOf } from '../../platform/files/file-error.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { askNotices, noticesIn } from '../../setup/identity/known-notices.ts'
import { ownerSigner, signAsOwner } from '../../setup/identity/owner-signer.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID when the file exists, UNREACHABLE */
export async function authorityPropose(options: Options['authority']['propose']): Promise<void> {
  const { keys, sequence, retire = [], authorityUrl, out, json } = options
  const genesis = loadGenesis(options.genesis)
  if (retire.length > 0 && authorityUrl === undefined) {
    throw new BatonError(
      'BAD_REQUEST',
      '--retire also needs --authority-url, to find the last grants that the retired keys signed',
    )
  }
  const client = authorityUrl === undefined ? null : new IdentityClient(authorityUrl, genesis.network)
  const { trust } = await (client === null ? noticesIn(genesis, options.ownerChanges) : askNotices(client, genesis))
  const masters = (await client?.masters()) ?? []
  const upTo = masters.map(({ cluster, generation, epoch }) => ({ cluster, generation, epoch }))
  const retired = retire.map((key) => ({ key, upTo }))
  const { number, voters } = newestSet(trust.members)
  const ofSet = number === 0 ? {} : { members: number }
  const proposal = read({ network: genesis.network, cluster: voters[0], sequence, keys, retired, ...ofSet })
  const file = resolve(out)
  writeNewFile(file, `${JSON.stringify(proposal, null, 2)}\n`)
  if (json) return printJson({ file, ...proposal })
  print(`${file} written. Next, the owners of more than two thirds of the clusters run:`)
  print(
    `  baton authority sign ${shellWord(out)} --cluster NAME --owner-key FILE ${genesisOption(options)} --out NAME.jws`,
  )
}

/** @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE, IDENTITY_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED */
export async function authoritySign(file: string, options: Options['authority']['sign']): Promise<void> {
  const genesis = loadGenesis(options.genesis)
  const proposal = read({ ...parse(file), network: genesis.network, cluster: options.cluster as ClusterId })
  const jws = await signAsOwner(genesis, 'authorityKeys', proposal, await ownerSigner(options), options.ownerChanges)
  const out = resolve(options.out)
  writeNewFile(out, `${jws}\n`)
  if (options.json) return printJson({ file: out, ...proposal })
  const command = `baton node send ${shellWord(options.out)} ${genesisOption(options)} --authority-url URL`
  print(`${out} written. Next: ${command}`)
  const lines = proposal.members === undefined ? 'the lines of all owners' : 'the file of `baton owner changes`'
  print(`Add ${lines} to control-plane/authority-changes.txt, then deploy or restart the control plane.`)
}

function parse(file: string): object {
  try {
    const proposal = parseJson(z.looseObject({}), readText(file), 'CONFIG_UNREADABLE', 'it')
    if (proposal.ok) return proposal.value
    throw new Error(proposal.why)
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `the proposal ${file} cannot be read: ${reasonOf(error)}`, {
      cause: error,
    })
  }
}

function read(proposal: object): AuthorityKeys {
  const parsed = schema.safeParse(proposal)
  if (parsed.success) return parsed.data
  throw new BatonError('BAD_REQUEST', `the proposal is not valid: ${explainIssues(parsed.error)}`)
}
