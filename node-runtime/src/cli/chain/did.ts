/** `baton did`: identities and verifiable credentials. Everything that it reads is proven from genesis. */

import { existsSync } from 'node:fs'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import type { BatonClient } from '../../client/baton-client.ts'
import { JWT_CHARACTERS, readCredential } from '../../client/did/credential-jwt.ts'
import { readIdentifier } from '../../client/did/identifier.ts'
import * as did from '../../client/did/index.ts'
import { dateOf } from '../../client/did/request.ts'
import { emptyList, listIn } from '../../client/did/status-list.ts'
import { withNetwork } from '../../client/with-network.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { readDuration } from '../../platform/text/duration.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { signingKeyOf } from '../../setup/identity/key-options.ts'
import { publicKeyOption, readPublicFile } from '../../setup/identity/public-file.ts'
import { parseDuration, parseTime, printTime } from '../duration.ts'
import type { Options } from './commands.ts'
import { checkNetwork, trusted } from './proving.ts'

/** What all commands of `baton did` take. */
type DidOptions = Pick<Options['did']['resolve'], 'genesis' | 'url' | 'json'>

type KeysOptions = Options['did']['create']

type ProvenReadOptions = Omit<Options['did']['resolve'], 'versionId' | 'jwk'>

/** Beyond the time to the next block: long enough to outlast a switch. */
const RETRY_MS = 5_000
/** JSON numbers with more digits are rounded when they are read. */
const EXACT_DIGITS = 15

export async function create(name: string, options: KeysOptions): Promise<void> {
  const keys = keysOf(options)
  const agent = await signingKeyOf(options)
  printChange(
    'is created',
    await withClient(name, options, (client) => did.createDid(client, agent, name, keys)),
    options,
  )
}

export async function rotate(name: string, options: KeysOptions): Promise<void> {
  const keys = keysOf(options)
  const controller = await signingKeyOf(options)
  const change = await withClient(name, options, (client) => did.rotateDid(client, controller, name, keys))
  printChange(`has ${keys.keys.length === 1 ? 'this key' : 'these keys'}, and no other`, change, options)
}

export async function deactivate(name: string, options: Options['did']['deactivate']): Promise<void> {
  readIdentifier(name)
  await confirm(
    name,
    options.yes,
    'repeat it with --yes. It cannot be undone, and no credential of the DID verifies afterwards',
  )
  const controller = await signingKeyOf(options)
  const change = await withClient(name, options, (client) => did.deactivateDid(client, controller, name))
  printChange('is deactivated for good', change, options)
}

export async function resolve(url: string, options: Options['did']['resolve']): Promise<void> {
  const [name = ''] = url.split(/[?#]/)
  const at = timeOf(options)
  const asked = [options.versionId && `versionId=${options.versionId}`, at !== undefined && `versionTime=${dateOf(at)}`]
  const parameters = asked.filter((one) => one)
  if (parameters.length + Number(url.includes('?')) > 1) {
    throw new BatonError('BAD_REQUEST', 'give only one of --version-id, --at and a parameter in the DID URL')
  }
  const wanted = parameters.length === 0 ? url : `${name}?${parameters[0]}`
  const reading = { ...freshnessOf(options), publicKeyFormat: options.jwk ? 'JsonWebKey' : 'Multikey' } as const
  const resolved = await withClient(name, options, (client) => did.resolveDid(client, wanted, reading))
  print(JSON.stringify(resolved, null, options.json ? 0 : 2))
}

export async function issue(file: string, options: Options['did']['issue']): Promise<void> {
  const { issuer, number, out, statusUrl } = options
  refuseExisting(out)
  const claims = readClaims(file)
  const key = await signingKeyOf(options)
  const jwt = await withClient(issuer, options, (client) =>
    did.issueCredential(client, key, { issuer, number }, claims, { statusUrl }),
  )
  writeNewFile(out, `${jwt}\n`, true)
  if (options.json) printJson({ issuer, number, file: out })
  else print(`Credential ${number} of ${issuer} is in ${out}. It is not encrypted, and nothing of it is on the ledger.`)
}

export async function verify(file: string, options: Options['did']['verify']): Promise<void> {
  const { issuer } = options
  const jwt = readPublicFile(file, JWT_CHARACTERS)
  const at = timeOf(options)
  const demands = { issuer, ...freshnessOf(options), ...(at !== undefined && { at }) }
  const verified = await withClient(issuer, options, (client) => did.verifyCredential(client, jwt, demands))
  if (options.json) return printJson(verified)
  const status = verified.number === null ? 'it cannot be revoked' : 'it is not revoked'
  print(
    `Valid: ${issuer} has signed it, and ${status}. Proven at height ${verified.provenHeight} (${verified.provenAt}).`,
  )
  if (at !== undefined) print(`Its key and its period of validity were checked as of ${isoDate(at)}, not as of now.`)
  if (verified.uncheckedStatus) print(`Not checked: its further status ${JSON.stringify(verified.uncheckedStatus)}.`)
  print("Its claims and dates are the issuer's word:")
  print(JSON.stringify(verified.credential, null, 2))
}

export async function revoke(options: Options['did']['revoke']): Promise<void> {
  const { issuer, number } = options
  const controller = await signingKeyOf(options)
  const { height } = await withClient(issuer, options, (client) =>
    did.revokeCredential(client, controller, { issuer, number }),
  )
  if (options.json) printJson({ issuer, number, height })
  else
    print(
      `Credential ${number} of ${issuer} is revoked (block ${height}). A list that you publish has that after \`baton did status-list --min-height ${height}\`.`,
    )
}

export async function statusList(options: Options['did']['statusList']): Promise<void> {
  const { issuer, statusUrl, out } = options
  const validForMs = options.validFor === undefined ? undefined : parseDuration('--valid-for', options.validFor)
  const key = await signingKeyOf(options)
  const jwt = await withClient(issuer, options, (client) =>
    did.signStatusList(client, key, { issuer, statusUrl, validForMs, ...freshnessOf(options) }),
  )
  // Read last, because a timer and an operator may run this at the same time.
  const before = existsSync(out) ? bitsIn(issuer, readPublicFile(out, JWT_CHARACTERS)) : emptyList()
  if (before === null) {
    throw new BatonError('BAD_REQUEST', `${out} exists, and is no status list of ${issuer}`, {
      remedy: 'name another file',
    })
  }
  const bits = bitsIn(issuer, jwt)!
  if (before.some((byte, at) => (byte & ~bits[at]!) !== 0)) {
    throw new BatonError('PROOF_INVALID', `the node's answer lacks a revocation that ${out} has, so the file stays`, {
      why: 'the answer is from before that revocation',
      remedy:
        'repeat the command in a minute, or ask another node. If the chain has given the revocation up, revoke again',
    })
  }
  // Some verifiers take a line break for a part of the signature.
  replaceFile(out, jwt)
  const validUntil = dateOf(readCredential(jwt).validUntil)
  if (options.json) printJson({ issuer, file: out, validUntil })
  else
    print(`The status list of ${issuer} is in ${out}. Sign it again before ${validUntil}, and after each revocation.`)
}

/** Null unless the text is empty, or a status list of this issuer. */
function bitsIn(issuer: string, text: string): Uint8Array | null {
  if (text === '') return emptyList()
  try {
    const read = readCredential(text)
    const isList = read.issuer.did === issuer && [read.payload.type].flat().includes('BitstringStatusListCredential')
    return isList ? listIn(JSON.stringify(read.payload.credentialSubject)) : null
  } catch {
    return null
  }
}

async function withClient<Result>(
  name: string,
  options: DidOptions,
  work: (client: BatonClient) => Promise<Result>,
): Promise<Result> {
  const { network } = readIdentifier(name)
  const { genesis } = await trusted(options.genesis)
  if (network !== genesis.network) {
    throw new BatonError(
      'BAD_REQUEST',
      `${name} is of the network ${network}, and ${options.genesis} of ${genesis.network}`,
      {
        remedy: 'correct the DID, or give the genesis of its network with --genesis',
      },
    )
  }
  const retryForMs = genesis.heartbeatBlockMs + RETRY_MS
  return withNetwork({ url: options.url, genesis, retryForMs }, async (client) => {
    await checkNetwork(client, genesis, options)
    return await work(client)
  })
}

function keysOf({ signingKey, controller }: KeysOptions): did.DidKeys {
  return {
    keys: signingKey.map((key) => publicKeyOption('--signing-key', key)),
    controllers: controller?.map((one) => (one.startsWith('member:') ? one : publicKeyOption('--controller', one))),
  }
}

function freshnessOf({ minHeight, maxAge }: ProvenReadOptions): did.DidReadOptions {
  return {
    ...(minHeight !== undefined && { minHeight }),
    ...(maxAge !== undefined && { maxAgeMs: parseDuration('--max-age', maxAge) }),
  }
}

/** A duration counts back from now. */
function timeOf(options: ProvenReadOptions): number | undefined {
  if (options.at === undefined) return undefined
  const ago = readDuration(options.at)
  const at = Math.max(0, ago === null ? parseTime('--at', options.at, Date.now()) : Date.now() - ago)
  printTime('--at', 'the answer is as of', at, options)
  return at
}

function readClaims(file: string): did.Claims {
  const text = readPublicFile(file, JWT_CHARACTERS)
  try {
    return JSON.parse(text, (name, value, { source = '' }: { source?: string } = {}) => {
      const digits = source.replace(/[eE].*|\D/g, '').replace(/^0+/, '').length
      if (typeof value !== 'number' || (digits <= EXACT_DIGITS && Number.isFinite(value))) return value
      throw new Error(`the number under ${JSON.stringify(name)} would be rounded, so write it in quotation marks`)
    })
  } catch (error) {
    throw new BatonError('BAD_REQUEST', `${file} cannot be read as JSON: ${messageOf(error)}`, {
      remedy: 'see docs/ledger/identities.md, "Verifiable credentials"',
    })
  }
}

function printChange(what: string, change: did.DidChange, { json }: DidOptions): void {
  if (json) printJson(change)
  else print(`${change.did} ${what} (version ${change.versionId}, block ${change.height}).`)
}
