/** Vectors for headers: each false one breaks one rule of shared/formats/proofs.md, and is otherwise signed rightly. */
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Credential, Hash, Jws, NodeId } from '@baton/shared/base/ids'
import { applyMasterships, emptyTokens } from '@baton/shared/core/chain/blocks/tokens'
import { encodeHeader } from '@baton/shared/core/chain/codec/block-header'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import type { StatementKind } from '@baton/shared/formats/statements/types'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import { assembleGrant } from '@baton/shared/trust/majority-grant'
import { signStatement } from '@baton/shared/trust/statements'
import { C1, C2, C3, C4, C5, ejection, FIFTH, FOUR } from '../samples/four-members.ts'
import { keyOf, ProvenChanges } from '../samples/proven-changes.ts'
import type { Vector } from './vector-file.ts'

const DAY = 86_400_000
const YEAR_2100 = 4_102_444_800_000
const publicKey = async (name: string) => (await keyOf(name)).publicKey
const ARBITERS = await Promise.all(
  ['c1-a', 'c1-b', 'c1-c'].map(async (node) => ({ node: node as NodeId, key: await publicKey(`node ${node}`) })),
)
const PLAIN: Genesis = { ...FOUR, rules: 4 }
export const HEADER_NETWORKS = {
  plain: PLAIN,
  'own-arbiter': {
    ...PLAIN,
    clusters: PLAIN.clusters.with(0, { ...PLAIN.clusters[0]!, arbiter: { kind: 'majority', members: ARBITERS } }),
  },
} as const satisfies Record<string, Genesis>

interface Master {
  readonly cluster: ClusterId
  readonly epoch: number
  readonly recovering: boolean
  readonly credential: Credential
  /** The name of the key that votes. */
  readonly key: string
}

interface Deciding {
  /** The token table. */
  readonly masters: readonly Master[]
  /** Default: the masters. */
  readonly votes?: readonly Master[]
  readonly late?: readonly Master[]
  /** The credentials that the node shows. Default: those of the masters. */
  readonly shown?: readonly Master[]
  readonly members?: MemberList
  readonly notices?: readonly Jws[]
  readonly network?: string
  readonly vote?: { readonly type?: 'prevote'; readonly block?: Hash; readonly boundTo?: Hash | null }
  readonly certificate?: { readonly height?: number; readonly block?: Hash }
}

class Signing {
  readonly cases: Vector[] = []
  readonly founders: MemberList
  readonly #name: keyof typeof HEADER_NETWORKS

  constructor(name: keyof typeof HEADER_NETWORKS) {
    this.#name = name
    this.founders = membersOfGenesis(sha256, HEADER_NETWORKS[name])
  }

  async sign(kind: StatementKind, key: string, fields: object, genesis: Hash | null = this.founders.genesis) {
    const payload = { network: PLAIN.network, cluster: C1, node: 'c1-a', issuedAt: 0, ...fields }
    return signStatement(kind, payload as never, (await keyOf(key)).privateKey, genesis)
  }

  grant(fields: object = {}, key = 'authority', genesis?: Hash | null, kind: StatementKind = 'grant') {
    const usual = {
      generation: 0,
      epoch: 1,
      version: 1,
      syncSet: ['c1-a'],
      recovering: false,
      coming: null,
      nonce: 'n',
    }
    return this.sign(kind, key, { ...usual, ...fields }, genesis)
  }

  async certificate(fields: object = {}, key = 'owner c1', genesis: Hash | null = null) {
    const usual = { key: await publicKey('node c1-a'), site: 'x', expiresAt: DAY }
    return this.sign('certificate', key, { ...usual, ...fields }, genesis)
  }

  async master(cluster: ClusterId, epoch = 1, given: Partial<Credential> = {}, recovering = false): Promise<Master> {
    const [node, key] = [`${cluster}-a`, `node ${cluster}-a`]
    const grant = await this.grant({ cluster, node, epoch, recovering })
    const certificate = await this.certificate({ cluster, node, key: await publicKey(key) }, `owner ${cluster}`)
    return { cluster, epoch, recovering, key, credential: { grant, certificate, ...given } }
  }

  /** The masters of c1, c2 and c3, of which the first has this grant or certificate. */
  async with(given: Partial<Credential>, notices: readonly Jws[] = [], epoch = 1): Promise<Deciding> {
    return { masters: [await this.master(C1, epoch, given), await this.master(C2), await this.master(C3)], notices }
  }

  async add(isTrue: boolean, name: string, how: Deciding, height = 100): Promise<void> {
    const { masters, votes = masters, late = [], shown = masters, members = this.founders, notices = [] } = how
    const { genesis, network } = members
    const tokenOf = ({ cluster, epoch, recovering }: Master) => ({ cluster, generation: 0, epoch, recovering })
    const table = applyMasterships(sha256, emptyTokens(sha256, members, height), masters.map(tokenOf) as never)
    if (!table.ok) throw new Error(`${name}: ${table.why}`)
    const hashes = { previous: genesis, transactionsRoot: genesis, credentials: genesis, result: genesis }
    const fields = { network: how.network ?? network, height, time: 0, proposer: C1, tokens: table.value.hash }
    const header = encodeHeader({ ...fields, ...hashes, lastCommit: genesis } as never)
    const decided = { height, round: 0, block: sha256(header), ...how.certificate }
    const signed = votes.map(async (master) => {
      const vote = { ...tokenOf(master), ...decided, type: 'precommit', ...how.vote }
      const bytes = voteSignBytes({ ...members, ...how.vote }, vote as never)
      return { ...tokenOf(master), signature: await signEd25519((await keyOf(master.key)).privateKey, bytes) }
    })
    const credentials = late.map(({ credential }) => credential)
    const certificate = encodeCertificate({ ...decided, votes: await Promise.all(signed), credentials } as never)
    const answer = {
      header: toBase64Url(header),
      certificate: toBase64Url(certificate),
      credentials: shown.map(({ credential }) => credential),
    }
    this.cases.push({
      name,
      network: this.#name,
      notices,
      ask: { header: height },
      answers: { [`/v1/blocks/${height}/header`]: answer },
      proves: isTrue ? { height, hash: sha256(header) } : null,
    })
  }
}

const OTHER = sha256(Uint8Array.of(1))

async function votes(s: Signing): Promise<void> {
  const [a, b, c, d] = (await Promise.all([C1, C2, C3, C4].map((one) => s.master(one)))) as [
    Master,
    Master,
    Master,
    Master,
  ]
  const [masters, next] = [[a, b, c], await s.master(C1, 2)]
  const forged = await s.master(C1, 2, { grant: await s.grant({ epoch: 2 }, 'thief') })
  await s.add(true, 'three of four members have voted', { masters })
  await s.add(false, 'two of four members have voted', { masters, votes: [a, b] })
  await s.add(false, 'a member has voted twice', { masters, votes: [a, b, b] })
  await s.add(false, 'the votes are not sorted', { masters, votes: [b, a, c] })
  await s.add(false, 'a vote is by another key', { masters, votes: [a, b, { ...c, key: 'thief' }] })
  await s.add(false, 'a vote beyond the quorum is wrong', {
    masters: [a, b, c, d],
    votes: [a, b, c, { ...d, key: 'thief' }],
  })
  await s.add(false, 'the votes are prevotes', { masters, vote: { type: 'prevote' } })
  await s.add(false, 'the votes are for another block', { masters, vote: { block: OTHER } })
  await s.add(false, 'the votes name no genesis', { masters, vote: { boundTo: null } })
  await s.add(false, 'the votes name another genesis', { masters, vote: { boundTo: OTHER } })
  await s.add(false, 'the certificate is that of another block', { masters, certificate: { block: OTHER } })
  await s.add(false, 'the certificate has another height', { masters, certificate: { height: 99 } })
  await s.add(false, 'the header is of another network', { masters, network: 'other' })
  await s.add(false, 'the credentials are not sorted', { masters, shown: [b, a, c] })
  await s.add(false, 'an earlier credential stands for the one in the table', {
    masters: [next, b, c],
    shown: masters,
    votes: masters,
  })
  await s.add(false, 'a vote under a lower token is needed', { masters: [next, b, c], votes: masters, late: [a] })
  await s.add(true, 'a vote under a lower token is not needed', {
    masters: [next, b, c, d],
    votes: [{ ...a, key: 'thief' }, b, c, d],
  })
  await s.add(true, 'a vote under a higher token has its credential', {
    masters,
    votes: [next, b, c],
    late: [forged, next],
  })
  await s.add(false, 'a vote under a higher token has a forged credential', {
    masters,
    votes: [next, b, c],
    late: [forged],
  })
}

async function credentials(s: Signing): Promise<void> {
  const granted = async (isTrue: boolean, name: string, grant: Promise<Jws>) =>
    s.add(isTrue, name, await s.with({ grant: await grant }))
  const certified = async (isTrue: boolean, name: string, certificate: Promise<Jws>) =>
    s.add(isTrue, name, await s.with({ certificate: await certificate }))
  await granted(false, 'a grant is signed by an owner', s.grant({}, 'owner c1'))
  await granted(false, 'a grant names no genesis', s.grant({}, 'authority', null))
  await granted(false, 'a grant names another genesis', s.grant({}, 'authority', OTHER))
  await granted(false, 'a grant is for another network', s.grant({ network: 'other' }))
  await granted(false, 'a grant is for another node', s.grant({ node: 'c1-b' }))
  await granted(false, 'a grant is a statement of another type', s.grant({}, 'authority', undefined, 'reshape'))
  await certified(false, 'a certificate is signed by another owner', s.certificate({}, 'owner c2'))
  await certified(false, 'a certificate names another genesis', s.certificate({}, 'owner c1', OTHER))

  const joined = async (ofToken: object, fields: object = {}, keys = ['owner c1', 'token']) => {
    const usual = { id: 'j', key: await publicKey('token'), uses: 1, expiresAt: DAY }
    return s.certificate({ token: await s.sign('joinToken', keys[0]!, { ...usual, ...ofToken }), ...fields }, keys[1])
  }
  await certified(true, 'a join token has issued a certificate', joined({}))
  await certified(false, 'a join token is signed by another owner', joined({}, {}, ['owner c2', 'token']))
  await certified(false, 'another key than that of the join token has signed', joined({}, {}, ['owner c1', 'thief']))
  await certified(false, 'a join token is for another node', joined({ node: 'c1-b' }))
  await certified(false, 'a join token is for another site', joined({ site: 'y' }))
  await certified(false, 'a join token had expired', joined({}, { issuedAt: DAY }))
  await certified(false, 'a join token has allowed renewals by itself', joined({}, { renewUntil: DAY }))
  await certified(false, 'a join token has issued a certificate for years', joined({}, { expiresAt: 367 * DAY }))

  const renewed = async (renewUntil: number | undefined, keys = ['node c1-a', 'authority']) => {
    const certificate = await s.certificate({ renewUntil })
    const renewal = await s.sign('renewal', keys[0]!, { certificate, expiresAt: 2 * DAY })
    return s.sign('renewedCertificate', keys[1]!, { renewal })
  }
  await certified(true, 'a certificate is renewed', renewed(2 * DAY))
  await certified(false, 'the owner allows no renewal', renewed(undefined))
  await certified(false, 'a renewal ends later than the owner allows', renewed(2 * DAY - 1))
  await certified(false, 'the node has not signed its renewal', renewed(2 * DAY, ['thief', 'authority']))
  await certified(false, 'the authority has not signed the renewal', renewed(2 * DAY, ['node c1-a', 'thief']))
}

async function newKeys(s: Signing): Promise<void> {
  const [first, second] = [await publicKey('authority'), await publicKey('next authority')]
  const agreed = (by: readonly ClusterId[], fields: object, key = (cluster: string) => `owner ${cluster}`) =>
    Promise.all(
      by.map((cluster) => s.sign('authorityKeys', key(cluster), { cluster, sequence: 1, retired: [], ...fields })),
    )
  const byNext = { grant: await s.grant({}, 'next authority') }
  const both = await agreed([C1, C2, C3], { keys: [first, second] })
  await s.add(true, 'three owners have added a key of the authority', await s.with(byNext, both))
  await s.add(false, 'two owners have added a key of the authority', await s.with(byNext, [...both.slice(1), both[1]!]))
  await s.add(
    false,
    'one owner has added a key in the name of three',
    await s.with(byNext, await agreed([C1, C2, C3], { keys: [first, second] }, () => 'owner c1')),
  )
  const withOwner = await agreed([C1, C2, C3], { keys: [first, second, await publicKey('owner c4')] })
  await s.add(false, 'a new key of the authority is that of an owner', await s.with(byNext, withOwner))
  const upTo = [C1, C2, C3].map((cluster) => ({ cluster, generation: 0, epoch: 1 }))
  const retired = await agreed([C1, C2, C3], { keys: [second], retired: [{ key: first, upTo }] })
  await s.add(true, 'a retired key has granted a token before its end', await s.with({}, retired))
  await s.add(false, 'a retired key has granted a token after its end', await s.with({}, retired, 2))

  const rotated = async (until: number, keys = ['owner c1', 'authority']) => {
    const fields = {
      sequence: 1,
      from: await publicKey('owner c1'),
      to: await publicKey('next owner'),
      issuedAt: until,
      until,
    }
    return s.sign('recordedRotation', keys[1]!, { rotation: await s.sign('ownerRotation', keys[0]!, fields) })
  }
  const byHeir = { certificate: await s.certificate({}, 'next owner') }
  await s.add(true, 'an owner has replaced its key', await s.with(byHeir, [await rotated(DAY)]))
  await s.add(true, 'a replaced owner key still proves blocks', await s.with({}, [await rotated(DAY)]))
  await s.add(
    false,
    'the old owner key has not signed its rotation',
    await s.with(byHeir, [await rotated(DAY, ['thief', 'authority'])]),
  )
  await s.add(
    false,
    'the authority has not recorded a rotation',
    await s.with(byHeir, [await rotated(DAY, ['owner c1', 'thief'])]),
  )
  await s.add(
    true,
    'a replaced owner key signs a notice in its window',
    await s.with(byNext, [await rotated(YEAR_2100), ...both]),
  )
  await s.add(
    false,
    'a replaced owner key signs a notice after its window',
    await s.with(byNext, [await rotated(DAY), ...both]),
  )

  const grown = new ProvenChanges(PLAIN)
  await grown.join(FIFTH)
  const five = async (notices: readonly Jws[]): Promise<Deciding> => {
    const { masters } = await s.with(byNext)
    return { masters: [...masters, await s.master(C5)], members: grown.members, notices: [...grown.lines, ...notices] }
  }
  await s.add(true, 'a key of the authority was added before the members changed', await five(both))
  const ofFive = await agreed([C1, C2, C3, C5], { keys: [first, second], members: 3 })
  await s.add(true, 'four of five owners have added a key of the authority', await five(ofFive))
  await s.add(false, 'three of five owners have added a key of the authority', await five(ofFive.slice(1)))
}

async function arbiters(s: Signing): Promise<void> {
  const vote = (key: string) => s.grant({ ballot: { counter: 1, node: 'c1-a' } }, key, undefined, 'grantVote')
  const by = async (keys: Record<string, string>, notices: readonly Jws[] = []) => {
    const votes = await Promise.all(
      Object.entries(keys).map(async ([node, key]) => [node as NodeId, await vote(key)] as const),
    )
    return s.with({ grant: assembleGrant(new Map(votes)) }, notices)
  }
  const a = { 'c1-a': 'node c1-a' }
  await s.add(true, 'two of three arbiter nodes have granted', await by({ ...a, 'c1-b': 'node c1-b' }))
  await s.add(false, 'one of three arbiter nodes has granted', await by(a))
  await s.add(false, 'one arbiter node has signed for two', await by({ ...a, 'c1-b': 'node c1-a' }))
  await s.add(false, 'a node that is no arbiter has granted', await by({ ...a, 'c1-d': 'node c1-d' }))
  const [header, payload, signature] = (await vote('node c1-a')).split('.')
  const twice = toBase64Url(Buffer.from(JSON.stringify([0, 1].map(() => ['c1-a', signature]))))
  await s.add(
    false,
    'an arbiter node has signed twice',
    await s.with({ grant: `${header}.${payload}.${twice}` as Jws }),
  )
  await s.add(false, 'the authority has granted where the nodes are the arbiter', await s.with({}))
  const change = { node: 'c1-b', sequence: 1, from: ARBITERS[1]!.key, to: await publicKey('next c1-b'), reason: '' }
  const [replaced, byOther] = [
    await s.sign('memberKey', 'owner c1', change),
    await s.sign('memberKey', 'owner c2', change),
  ]
  await s.add(true, 'an arbiter node has a new key', await by({ ...a, 'c1-b': 'next c1-b' }, [replaced]))
  await s.add(
    true,
    'the former key of an arbiter node still proves blocks',
    await by({ ...a, 'c1-b': 'node c1-b' }, [replaced]),
  )
  await s.add(
    false,
    'another owner has given an arbiter node a key',
    await by({ ...a, 'c1-b': 'next c1-b' }, [byOther]),
  )
}

async function changes(s: Signing): Promise<void> {
  const [a, b, c, d, e] = (await Promise.all([C1, C2, C3, C4, C5].map((one) => s.master(one)))) as Master[] as [
    Master,
    Master,
    Master,
    Master,
    Master,
  ]
  const chain = new ProvenChanges(PLAIN)
  const { line: weak, after: admitted } = await chain.draft({ kind: 'admit', member: FIFTH }, { by: [C1, C2] })
  const joined = await chain.join(FIFTH)
  const five = { members: chain.members, notices: joined }
  await s.add(true, 'a newcomer is one of four votes of five', { ...five, masters: [a, b, c, e] })
  await s.add(true, 'the proofs of the changes come in any order', {
    ...five,
    notices: joined.toReversed(),
    masters: [a, b, c, e],
  })
  await s.add(false, 'three of five members have voted', { ...five, masters: [a, b, c] })
  await s.add(false, 'the proof of a change is missing', {
    ...five,
    notices: joined.toSpliced(1, 1),
    masters: [a, b, c, e],
  })
  await s.add(false, 'two of four members have announced a change', {
    ...five,
    notices: joined.with(0, weak),
    masters: [a, b, c, e],
  })
  await s.add(false, 'the founders sign as if nothing had changed', { notices: joined, masters: [a, b, c] })
  await s.add(true, 'the earlier voters decide the block that announces a change', { ...five, masters: [a, b, c] }, 33)
  await s.add(false, 'the earlier voters decide the block after it', { ...five, masters: [a, b, c] }, 34)
  await s.add(true, 'the founders have decided a block before the changes', { ...five, masters: [a, b, c] }, 5)
  const observed = { members: admitted, notices: joined.slice(0, 1) }
  await s.add(false, 'an observer has voted', { ...observed, masters: [a, b], votes: [a, b, e], late: [e] })
  await s.add(true, 'the table names an observer that recovers', {
    ...observed,
    masters: [a, b, c, await s.master(C5, 1, {}, true)],
    votes: [a, b, c],
  })

  await chain.next(ejection(C4))
  const ejected = { members: chain.members, notices: [...chain.lines] }
  await s.add(true, 'three of the four that are left have voted', { ...ejected, masters: [a, b, e] })
  await s.add(false, 'a former member has voted', { ...ejected, masters: [a, b], votes: [a, b, d], late: [d] })

  const lost = new ProvenChanges(PLAIN)
  await lost.next({ kind: 'claim-owner', cluster: C1, key: await publicKey('next owner'), windowMs: 0 })
  const { masters } = await s.with({ certificate: await s.certificate({}, 'next owner') })
  await s.add(false, 'a lost owner key is only claimed', { members: lost.members, notices: [...lost.lines], masters })
  await lost.next({ kind: 'replace-owner', cluster: C1 }, { time: 8 * DAY })
  await s.add(true, 'the members have replaced a lost owner key', {
    members: lost.members,
    notices: lost.lines,
    masters,
  })

  const recovered = await Promise.all([C1, C2, C3].map((one) => s.master(one, 2, {}, true)))
  const continued = [await new ProvenChanges(PLAIN).continueFrom(5)]
  await s.add(true, 'a block is kept by a continuation', { notices: continued, masters: [a, b, c] }, 5)
  await s.add(false, 'a block is given up', { notices: continued, masters: [a, b, c] }, 6)
  await s.add(true, 'a block follows a continuation', { notices: continued, masters: recovered })
  await s.add(true, 'a change of the members is given up', { notices: [...joined, ...continued], masters: recovered })
  await s.add(true, 'one member cannot give up blocks', {
    notices: [await new ProvenChanges(PLAIN).continueFrom(5, { named: [C1] })],
    masters: [a, b, c],
  })
  const forged = await new ProvenChanges(PLAIN).continueFrom(5, { keys: { authority: 'thief' } })
  await s.add(true, 'a forged continuation gives up nothing', { notices: [forged], masters: [a, b, c] })
}

export async function headerVectors(): Promise<readonly Vector[]> {
  const [plain, own] = [new Signing('plain'), new Signing('own-arbiter')]
  for (const part of [votes, credentials, newKeys, changes]) await part(plain)
  await arbiters(own)
  return [...plain.cases, ...own.cases]
}
