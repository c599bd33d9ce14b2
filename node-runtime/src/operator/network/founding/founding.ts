/**
 * FO2: what the members of a new network agree on. Genesis has no addresses and no sites, so a founding is a folder with two public files:
 * `genesis.json`, and `founding.json` with the member files and the address and site of the control plane.
 */

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { PublicKey, SiteId } from '@baton/shared/base/ids'
import { parseJson } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import { BOUND_SINCE_RULES } from '@baton/shared/formats/members/member-list'
import * as z from 'zod'
import type { FileToWrite } from '../../../platform/files/write-files.ts'
import { authorityUrlOf } from '../../../platform/http/authority-url.ts'
import { isLoopback, parseAddress } from '../../../platform/sockets/address.ts'
import { readPublicFile } from '../../../setup/identity/public-file.ts'
import {
  MEMBER_FILE_BYTES,
  type MemberFile,
  memberHash,
  membersProblem,
  printable,
  verifiedMember,
} from '../member-file.ts'
import { genesisCluster, genesisText, type NetworkTerms, newGenesis } from '../new-genesis.ts'
import { type NamedSites, namedSitesProblem } from '../plan.ts'

export interface Founding {
  readonly genesis: Genesis
  readonly authorityUrl: string
  /** A site of the nodes, or `outside`. Absent: unknown. */
  readonly controlPlaneSite?: SiteId | undefined
  /** In the order of genesis. */
  readonly members: readonly MemberFile[]
}

export interface FoundingTerms extends NetworkTerms {
  readonly authorityUrl: string
  readonly authorityKey: PublicKey
  /** ID10: the present time, so that two foundings from the same files are two networks. */
  readonly createdAt: string
}

export interface HandedIn {
  readonly file: string
  readonly member: MemberFile
}

const FORMAT = 'baton-founding/1'
const GENESIS_FILE = 'genesis.json'
export const FOUNDING_FILE = 'founding.json'
const FILE_BYTES = LIMITS.clusters * MEMBER_FILE_BYTES

const foundingSchema = z.strictObject({
  format: z.literal(FORMAT),
  authorityUrl: id.address,
  controlPlaneSite: id.siteId.optional(),
  members: z.array(z.unknown()).min(1).max(LIMITS.clusters),
})

/** Does not depend on the order of the files. @throws BatonError BAD_REQUEST, GENESIS_INVALID */
export function assemble(files: readonly HandedIn[], terms: FoundingTerms): Founding {
  const { authorityUrl, authorityKey, createdAt } = terms
  checkFiles(files)
  const members = files.map(({ member }) => member).sort((a, b) => (a.cluster < b.cluster ? -1 : 1))
  const problem = addressProblem(authorityUrl) ?? partiesProblem(members, [authorityKey], terms)
  if (problem !== null) {
    throw new BatonError('BAD_REQUEST', problem, { remedy: 'correct the option, or let the member make a new file' })
  }
  const isOnRealHosts = members.some(({ nodes }) =>
    nodes.some(({ address }) => !isLoopback(parseAddress(address)!.host)),
  )
  const genesis = newGenesis(
    { network: members[0]!.network, createdAt, authorityKey, clusters: members, isOnRealHosts },
    terms,
  )
  return { genesis, authorityUrl, controlPlaneSite: terms.controlPlaneSite as SiteId | undefined, members }
}

/** ID10: what the members must know if they use their files for more than one network. */
export function reuseWarnings({ genesis }: Founding): readonly string[] {
  if ((genesis.rules ?? 1) < BOUND_SINCE_RULES) {
    return [
      `with these rules, proofs and grants of a rehearsal with the same name and keys count in this network. Version ${BOUND_SINCE_RULES} prevents that.`,
    ]
  }
  return []
}

function checkFiles(files: readonly HandedIn[]): void {
  const refused = (why: string, remedy: string) => new BatonError('BAD_REQUEST', why, { remedy })
  const [first] = files
  if (first === undefined || files.length === 1) {
    throw refused('one member is too few', 'name the files of all members. A single operator uses `baton network init`')
  }
  for (const [at, { file, member }] of files.entries()) {
    if (member.network !== first.member.network) {
      throw refused(
        `${file} is for the network ${member.network}, but ${first.file} for ${first.member.network}`,
        'all members give the same --network to `baton member create`',
      )
    }
    const twin = files.slice(0, at).find((other) => other.member.cluster === member.cluster)
    if (twin === undefined) continue
    throw refused(
      `${twin.file} and ${file} are both for the member ${member.cluster}`,
      twin.member.ownerKey === member.ownerKey
        ? 'name only the file that the member wants to count'
        : 'they have different owner keys: ask the member which one is its own, or let one member choose another name',
    )
  }
}

function addressProblem(authorityUrl: string): string | null {
  const { username, password } = new URL(authorityUrlOf(authorityUrl))
  if (username !== '' || password !== '')
    return 'the address of the control plane is public, and must have no user or password'
  const fits = authorityUrlOf(authorityUrl) === authorityUrl && id.address.safeParse(authorityUrl).success
  return fits ? null : 'the address of the control plane is too long, or not in its plain form'
}

function partiesProblem(members: readonly MemberFile[], authorityKeys: readonly PublicKey[], sites: NamedSites) {
  return membersProblem(members, authorityKeys) ?? namedSitesProblem(sites, members)
}

export function foundingFiles({ genesis, authorityUrl, controlPlaneSite, members }: Founding): readonly FileToWrite[] {
  const agreed = { format: FORMAT, authorityUrl, controlPlaneSite, members }
  return [
    { path: GENESIS_FILE, content: genesisText(genesis) },
    { path: FOUNDING_FILE, content: `${JSON.stringify(agreed, null, 2)}\n` },
  ]
}

/**
 * Trusts nothing of whoever has assembled the folder.
 * @throws BatonError CONFIG_UNREADABLE, GENESIS_INVALID, STATEMENT_INVALID, BAD_REQUEST
 */
export async function readFounding(folder: string): Promise<Founding> {
  const [genesisFile, file] = [join(folder, GENESIS_FILE), join(folder, FOUNDING_FILE)]
  const read = parseJson(foundingSchema, readPublicFile(file, FILE_BYTES), 'GENESIS_INVALID', 'it')
  if (!read.ok) throw notAgreed(`${file} is not valid: ${printable(read.why)}`)
  const genesis = parseGenesis(readPublicFile(genesisFile, FILE_BYTES))
  if (!genesis.ok) throw notAgreed(`${genesisFile} is not valid: ${printable(genesis.why)}`)
  const members: MemberFile[] = []
  for (const [at, each] of read.value.members.entries())
    members.push(await verifiedMember(`member ${at + 1} of ${file}`, each))
  const { authorityUrl, controlPlaneSite } = read.value
  const founding = { genesis: genesis.value, authorityUrl, controlPlaneSite, members }
  const problem =
    difference(founding) ??
    addressProblem(founding.authorityUrl) ??
    partiesProblem(members, genesis.value.authorityKeys, { ...genesis.value, controlPlaneSite })
  if (problem !== null) throw notAgreed(`${folder} does not fit the files of its members: ${problem}`)
  return founding
}

function difference({ genesis, members }: Founding): string | null {
  const [listed, signed] = [genesis.clusters, members].map((list) => list.map(({ cluster }) => cluster).join(', '))
  if (listed !== signed) return `genesis has the members ${listed}, but the files are those of ${signed}`
  for (const [at, member] of members.entries()) {
    if (member.network !== genesis.network)
      return `${member.cluster} has signed for the network ${member.network}, not ${genesis.network}`
    const wanted = genesisCluster(member)
    const field = (['ownerKeys', 'founder', 'policy', 'arbiter'] as const).find(
      (name) => !isDeepStrictEqual(genesis.clusters[at]![name], wanted[name]),
    )
    if (field !== undefined) return `"${field}" of ${member.cluster} in genesis is not what its owner has signed`
  }
  return null
}

/** @throws BatonError GENESIS_INVALID unless the founding has exactly this file */
export function requireMember({ genesis, members }: Founding, { file, member: own }: HandedIn): void {
  if (own.network !== genesis.network)
    throw notAgreed(`${file} is for the network ${own.network}, and this is ${genesis.network}`)
  const listed = members.find(({ cluster }) => cluster === own.cluster)
  if (listed === undefined) throw notAgreed(`${own.cluster} is not among the members`)
  if (listed.ownerKey !== own.ownerKey) {
    throw notAgreed(`the member ${own.cluster} has the owner key ${listed.ownerKey}, which is NOT that of ${file}`)
  }
  if (memberHash(listed) === memberHash(own)) return
  throw notAgreed(`${own.cluster} is listed with its file of ${listed.createdAt}, but ${file} is of ${own.createdAt}`)
}

function notAgreed(why: string): BatonError {
  return new BatonError('GENESIS_INVALID', why, {
    remedy:
      'do not agree to it. Have the folder made again with `baton network assemble`, from the files of all members',
  })
}
