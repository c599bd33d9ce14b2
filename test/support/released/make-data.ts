/**
 * Runs a small network with the code of the checkout in which it runs, and keeps what nodes, control plane and commands have written. Argument: the
 * folder to write into. It needs CometBFT. CONTRIBUTING.md says when to run it.
 */
import { generateKeyPairSync } from 'node:crypto'
import { copyFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Height, NodeId, SiteId } from '@baton/shared/base/ids'
import { memberIn } from '@baton/shared/formats/members/member-list'
import {
  type KeyPair,
  loadKey,
  type OwnedAction,
  type PlainAction,
  type Search,
} from '../../../node-runtime/src/client/index.ts'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'
import { closeWithJournal } from '../../../node-runtime/src/daemon/store/journal.ts'
import { LOCKED_MS } from '../../../node-runtime/src/daemon/store/open-database.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../e2e/network.ts'
import {
  type Answers,
  askMasters,
  askRegistry,
  type FaultAnswers,
  type GuardedAnswers,
  type Held,
  type LaterAnswers,
  type RepairAnswers,
  type Version4Answers,
} from './answers.ts'
import { runControlPlaneCommand } from './control-plane-command.ts'
import { baton, batonJson, FAR_AWAY, stopNode, WAIT_MS_MAX } from './make-commands.ts'
import { keepContinuation } from './make-continuation.ts'
import { keepEnds } from './make-ends.ts'
import { keepErrors } from './make-errors.ts'
import { keepGuarded } from './make-guarded.ts'
import { keepLedger } from './make-ledger.ts'
import { keepRepair } from './make-repair.ts'
import { keepSigners } from './make-signers.ts'
import { keepShares, keepStoppedLast, keepValidator } from './make-validator.ts'
import { keepWaiting } from './make-waiting.ts'
import { packFolder } from './packed.ts'
import { redoSegments } from './redo-segments.ts'

/** The control plane is the arbiter of c1. The nodes of c2 are their own arbiter, so they have seats. c3 joins later. */
const [C1, C2, C3] = ['c1', 'c2', 'c3'] as [ClusterId, ClusterId, ClusterId]
/** Killed, not stopped: its databases keep their journals and both redo files, as after a power failure. */
const KILLED = 'c2-n3'
/** The masters after a failover, the killed node, and the newcomer. */
const KEPT = new Set(['c1-n2', 'c2-n2', KILLED, 'c3-n1'])
const KEPT_FOLDERS = ['control-plane', 'backup', 'keys', 'submit', 'members', 'proofs', 'drill', 'node-backup']
/**
 * Locks and shared memory belong to a process, and the journal of votes to the tests. The reserve only takes up space. `baton.js` is `worker.js` of `make-programs.ts`. One language of a
 * report and one signed copy of a change are enough. With `original`, an unpacked control plane would be a copy, and freeze.
 */
const NOT_KEPT =
  /\.lock|\.reserve$|-shm$|\.pid$|^(data\/)?original$|votes\.jsonl$|^baton\.(js|service)$|\.zh\.html$|\.c[23]\.json$/
const LINES = 12
/** Keeps the chain short. */
const WRITE_PAUSE_MS = 500

const out = resolve(process.argv[2] ?? '')
const [ledger, shares, validator] = await Promise.all([
  keepLedger(join(out, 'ledger'), NOT_KEPT),
  keepShares(join(out, 'shares'), NOT_KEPT),
  keepValidator(join(out, 'validator'), NOT_KEPT),
])
const [continued, signers, stoppedLast, ends] = await Promise.all([
  keepContinuation(join(out, 'continued'), NOT_KEPT),
  keepSigners(join(out, 'signers'), NOT_KEPT),
  keepStoppedLast(join(out, 'stopped-last'), NOT_KEPT),
  keepEnds(join(out, 'ends')),
])
const repaired = await keepRepair(join(out, 'repaired'), NOT_KEPT)
const guarded = await keepGuarded(join(out, 'guarded'), NOT_KEPT)
await keepWaiting(join(out, 'waiting'), NOT_KEPT)
// These nodes compare their speeds, so nothing runs beside them.
const errors = await keepErrors(join(out, 'errors'), NOT_KEPT)
const network = await E2eNetwork.start({ clusters: [2, 3], majorities: [C2], preset: 'metro' })
const { genesis, genesisFile, authorityKeyFile, owners } = network.files
const client = network.client()
const at = (...path: string[]) => join(network.folder, ...path)
const AUTHORITY = ['--authority-url', network.authorityUrl]
const GENESIS = ['--genesis', genesisFile]
const NODE = ['--url', network.node('c2-n3').files.apiAddress]
const ownerOf = (cluster: ClusterId) => owners.find((owner) => owner.cluster === cluster)!.keyFile
const asOwner = (cluster: ClusterId, key = ownerOf(cluster)) => [
  '--cluster',
  cluster,
  '--genesis',
  genesisFile,
  '--owner-key',
  key,
]

let stopControlPlane = async () => {}
try {
  for (const folder of ['keys', 'submit', 'members', 'proofs']) mkdirSync(at(folder))
  stopControlPlane = await startControlPlane()
  await submitLines()
  await changeMembers()
  await changePolicies()
  await drill()
  await failOver()
  const queries = await useLedger()
  await saveProofs()
  await joinAndRevoke()
  const publicKeys = { owner: await rotateOwnerKey(), engine: sealEngineKey() }
  // The rotation is the last transaction of the owner.
  const searches = await searchLedger()
  const backup = ['--max-age', '36500d', '--out', at('node-backup')]
  await baton('backup', '--config', network.node('c2-n2').files.configFile, ...backup)
  await stopNodes()
  const printed = await askCommands()
  const answers: Answers & LaterAnswers & Version4Answers & FaultAnswers & RepairAnswers & GuardedAnswers = {
    queries,
    searches,
    ...(await askControlPlane()),
    publicKeys,
    printed,
    validator,
    ledger,
    shares,
    continued,
    signers,
    stoppedLast,
    ends,
    errors,
    repaired,
    guarded,
  }
  await baton('control-plane', 'backup', at('control-plane/data'), '--out', at('backup'))
  await stopControlPlane()
  copyFileSync(authorityKeyFile, at('keys/authority.key.json'))
  for (const folder of KEPT_FOLDERS) packFolder(at(folder), join(out, folder), NOT_KEPT)
  const held = network.files.nodes
    .filter(({ node }) => KEPT.has(node))
    .map(({ node, folder, dataFolder }) => {
      packFolder(folder, join(out, node), NOT_KEPT)
      return heldIn(node, dataFolder)
    })
  writeFileSync(join(out, 'held.json'), `${JSON.stringify(held, null, 2)}\n`)
  writeFileSync(join(out, 'answers.json'), `${JSON.stringify(answers, null, 2)}\n`)
} finally {
  await stopControlPlane()
  await network.stop()
}
process.exit()

/** Replaces the control plane of the tests with the one that an operator runs. */
async function startControlPlane(): Promise<() => Promise<void>> {
  await network.killAuthority()
  await baton('control-plane', 'write', at('control-plane'), '--genesis', genesisFile, ...AUTHORITY)
  mkdirSync(at('control-plane/data'))
  renameSync(join(network.files.folder, 'authority/state/databases'), at('control-plane/data/databases'))
  return runControlPlaneCommand(network.authorityUrl, at('control-plane'), '--authority-key', authorityKeyFile)
}

async function submitLines(): Promise<void> {
  const [input, key] = [at('submit/input.jsonl'), at('submit/client.key.json')]
  const puts = Array.from({ length: LINES }, (_, i) => ({ put: { key: `line/${i + 1}`, value: `value ${i + 1}` } }))
  writeFileSync(input, puts.map((put) => `${JSON.stringify(put)}\n`).join(''))
  await baton('key', 'create', '--out', key)
  await baton('submit', input, '--key', key, '--per-transaction', '4', '--url', network.files.nodes[0]!.apiAddress)
}

/** c3 joins and votes. c4 is admitted, never runs, and is ejected. */
async function changeMembers(): Promise<void> {
  const port = await createMember(C3)
  await createMember('c4')
  const admission = await decide('admit-c3', 'member', 'propose', 'admit', at('members/c3.member.json'))
  const folder = at('c3-n1')
  const change = [at('members/admit-c3.json'), '--fingerprint', admission]
  await baton('member', 'configure', ...change, ...AUTHORITY, '--data', folder)
  network.adopt({
    node: 'c3-n1' as NodeId,
    cluster: C3,
    site: 'x' as SiteId,
    founder: true,
    folder,
    configFile: join(folder, 'baton.toml'),
    keyFile: join(folder, 'node.key.json'),
    certificateFile: join(folder, 'node.certificate.jws'),
    dataFolder: join(folder, 'data'),
    peerAddress: `127.0.0.1:${port}`,
    apiAddress: `127.0.0.1:${port + 1}`,
  })
  network.start('c3-n1')
  await network.whole(WAIT_MS_MAX)
  await decide('admit-c4', 'member', 'propose', 'admit', at('members/c4.member.json'))
  await decide('eject-c4', 'member', 'propose', 'eject', 'c4')
  await decide('promote-c3', 'member', 'propose', 'promote', at('members/c3.member.json'))
  await untilStanding(client, C3, 'voter')
}

/** @returns the peer port of its node. The next port is that of the API. */
async function createMember(cluster: string): Promise<number> {
  const [node, ownerKey] = [`${cluster}-n1`, at(`members/${cluster}.owner.key.json`)]
  const ports = await freePorts(8)
  const port = ports.find((one) => ports.includes(one + 1))!
  mkdirSync(at(node))
  const { publicKey } = await batonJson<{ publicKey: string }>('key', 'create', '--out', at(node, 'node.key.json'))
  await baton('key', 'create', '--out', ownerKey)
  const terms = ['--network', genesis.network, '--cluster', cluster, '--preset', 'metro', '--owner-key', ownerKey]
  const place = ['--node', `${node},x,127.0.0.1:${port},${publicKey}`]
  await baton('member', 'create', ...terms, ...place, '--out', at(`members/${cluster}.member.json`))
  return port
}

/** Writes `members/NAME.json`, and a signed copy for each owner key. */
async function proposeAndSign(name: string, command: readonly string[], ownerKeys: readonly string[]) {
  const file = at(`members/${name}.json`)
  const terms = [...GENESIS, ...NODE, '--expires', FAR_AWAY, '--out', file]
  const { fingerprint } = await batonJson<{ fingerprint: string }>(...command, ...terms)
  const copies = ownerKeys.map((_, index) => at(`members/${name}.c${index + 1}.json`))
  for (const [index, key] of ownerKeys.entries()) {
    const signer = ['--owner-key', key, '--out', copies[index]!]
    await baton('member', 'sign', file, '--fingerprint', fingerprint, ...GENESIS, ...signer)
  }
  return { fingerprint, copies }
}

/** All voters sign the change. @returns its fingerprint */
async function decide(name: string, ...command: string[]): Promise<string> {
  const { set } = await client.members()
  const voters = [ownerOf(C1), ownerOf(C2)]
  if (memberIn(set, C3)?.standing === 'voter') voters.push(at('members/c3.owner.key.json'))
  const { fingerprint, copies } = await proposeAndSign(name, command, voters)
  await baton('member', 'submit', ...copies, ...GENESIS, ...NODE)
  await network.agreed()
  return fingerprint
}

/** Of the network and of both founders; c2 also frees a place among the notices. A further change stays open, with the signature of c1. */
async function changePolicies(): Promise<void> {
  await decide('policy', 'policy', 'propose', '--owner-key-wait', '3d')
  for (const cluster of [C1, C2]) {
    await baton('policy', 'change', ...asOwner(cluster), ...AUTHORITY, '--settle-time', '2s', '--reason', 'a test')
  }
  await baton('policy', 'change', ...asOwner(C2), ...NODE, '--free-places', '--reason', 'a test')
  const { copies } = await proposeAndSign('open', ['policy', 'propose', '--preferred-site', 'y'], [ownerOf(C1)])
  await baton('member', 'submit', ...copies, ...GENESIS, ...NODE)
}

async function createOperatorToken(name: string): Promise<string> {
  const terms = ['--role', 'operator', '--name', name, '--expires', '1d']
  await baton('operator', 'create', ...asOwner(C1), ...terms, '--out', at(`${name}.token`))
  return at(`${name}.token`)
}

/** c1 moves to its standby and back. */
async function drill(): Promise<void> {
  const access = [...GENESIS, ...AUTHORITY, '--token', await createOperatorToken('dora')]
  const terms = ['--hold', '2s', '--max-return', '1m', '--despite', C3, '--reason', 'yearly test', '--yes']
  await baton('drill', C1, ...access, ...terms, '--key', at('submit/client.key.json'), '--out', at('drill'))
  await network.whole()
}

async function saveProofs(): Promise<void> {
  const proven = (name: string) => [...GENESIS, ...NODE, '--save', at(`proofs/${name}.json`)]
  await baton('query', 'record', 'line/1', ...proven('record'))
  await baton('query', 'history', 'line/1', ...proven('history'))
  await baton('block', 'latest', ...proven('block'))
}

/** The commands that read files, and need no node. */
async function askCommands(): Promise<LaterAnswers['printed']> {
  const commands = [
    ...['record', 'history', 'block'].map((name) => `verify proofs/${name}.json`),
    ...['verify drill/report.json', 'verify drill/report.html', 'verify node-backup'],
    ...['admit-c3', 'eject-c4', 'promote-c3', 'policy', 'open'].map((name) => `member show members/${name}.c1.json`),
  ]
  const printed: Record<string, object> = {}
  for (const command of commands) {
    const words = command.split(' ')
    printed[command] = await batonJson(...words.slice(0, -1), at(words.at(-1)!), ...GENESIS)
  }
  return printed
}

/** An operator replaces the master of c1. The master of c2 crashes and returns. */
async function failOver(): Promise<void> {
  const token = await createOperatorToken('ann')
  await baton('failover', C1, ...AUTHORITY, '--token', token, '--reason', 'its host is to be replaced', '--yes')
  const { name, epoch } = await network.master(C2)
  await network.node(name).kill()
  await network.master(C2, epoch + 1)
  network.start(name)
}

/** Leaves an entry of each kind in the state, and asks for them. */
async function useLedger(): Promise<Answers['queries']> {
  const keyFiles = [ownerOf(C1), ownerOf(C2), at('submit/client.key.json')]
  const [first, second, user] = (await Promise.all(keyFiles.map((file) => loadKey(file)))) as [
    KeyPair,
    KeyPair,
    KeyPair,
  ]
  const execute = async (pair: KeyPair, ...actions: OwnedAction[]) => {
    const { receipt } = await client.execute(pair, actions)
    if (!receipt.ok) throw new Error(`${actions[0]?.kind}: ${receipt.why}`)
    return receipt.id
  }
  const propose = (...actions: PlainAction[]) => execute(first, { kind: 'propose', actions, until: 10_000 as Height })
  await execute(
    first,
    { kind: 'admit', member: C1, key: user.publicKey, agent: false },
    { kind: 'asset', asset: 'c1/gold', limit: 1_000 },
    { kind: 'issue', asset: 'c1/gold', to: user.publicKey, amount: 100 },
  )
  await execute(
    user,
    { kind: 'pay', asset: 'c1/gold', to: second.publicKey, amount: 30 },
    { kind: 'put', key: 'line/1', value: 'changed' },
    { kind: 'give', key: 'line/2', writers: { parties: [user.publicKey, `member:${C2}`], threshold: 2 } },
  )
  await execute(second, { kind: 'countersign', key: 'line/1', version: 2 })
  const proposal = await propose(
    { kind: 'set', setting: 'units', value: 5_000 },
    { kind: 'reserve', namespace: 'own', member: C1 },
  )
  await execute(second, { kind: 'approve', proposal })
  const open = await propose({ kind: 'set', setting: 'units', value: 6_000 })
  await network.agreed()

  const paths = [
    ...['record/line/1', 'record/line/2', 'history/line/1', 'signatures/line/1', `proposal/${open}`],
    ...[
      'asset/c1/gold',
      `balance/${user.publicKey}/c1/gold`,
      `key/${user.publicKey}`,
      'namespace/own',
      'setting/units',
    ],
  ]
  const queries: Record<string, unknown> = {}
  for (const path of paths) queries[path] = (await client.query(path)).value
  return queries
}

async function searchLedger(): Promise<Answers['searches']> {
  const [first, second, height] = await Promise.all([loadKey(ownerOf(C1)), loadKey(ownerOf(C2)), network.agreed()])
  const asked: Search[] = [{ key: 'line/' }, { sender: first.publicKey }, { account: second.publicKey }]
  for (const node of KEPT) {
    await waitFor(
      'the index',
      WAIT_MS_MAX,
      async () => (await network.client([node]).transactions(asked[0]!)).indexed >= height,
    )
  }
  const searches = asked.map(async (search) => {
    const { transactions } = await client.transactions(search)
    return { search, places: transactions.map(({ height, index }) => ({ height, index })) }
  })
  return Promise.all(searches)
}

/** The new node never runs. */
async function joinAndRevoke(): Promise<void> {
  const token = await batonJson<{ token: string }>('token', 'create', ...asOwner(C1), ...AUTHORITY)
  const [port] = await freePorts(1)
  const place = ['--node', 'c1-n3', '--site', 'x', '--host', '127.0.0.1', '--base-port', `${port}`]
  await baton('join', token.token, '--data', at('c1-n3'), ...place)
  const certificate = ['--certificate', at('c1-n3/node.certificate.jws')]
  await baton('node', 'revoke', 'c1-n3', ...asOwner(C1), ...AUTHORITY, ...certificate, '--reason', 'sold', '--yes')
}

/** Gives c1 an encrypted owner key. The new key signs the viewer's token of c1. @returns the public key */
async function rotateOwnerKey(): Promise<string> {
  const [key, changes] = [at('keys/owner.key.json'), at('keys/owner-changes.txt')]
  process.env.BATON_PASSPHRASE_FILE = at('keys/passphrase.txt')
  writeFileSync(at('keys/passphrase.txt'), 'the passphrase of a test\n', { mode: 0o600 })
  const created = await batonJson<{ publicKey: string }>('key', 'create', '--passphrase', '--out', key)
  await baton('owner', 'rotate-key', ...asOwner(C1), ...AUTHORITY, '--new-owner-key', key, '--out', changes)
  const viewer = ['operator', 'create', '--role', 'viewer', '--name', 'bob', '--expires', FAR_AWAY]
  await baton(...viewer, ...asOwner(C1, key), '--owner-changes', changes, '--out', at('keys/c1.token'))
  await baton(...viewer, ...asOwner(C2), '--out', at('keys/c2.token'))
  return created.publicKey
}

/** @returns the public key */
function sealEngineKey(): string {
  const { d, x } = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' })
  const base64 = (...parts: string[]) =>
    Buffer.concat(parts.map((part) => Buffer.from(part, 'base64url'))).toString('base64')
  const key = {
    pub_key: { type: 'tendermint/PubKeyEd25519', value: base64(x!) },
    priv_key: { type: 'tendermint/PrivKeyEd25519', value: base64(d!, x!) },
  }
  const file = new KeyFile({ keyFile: at('keys/engine.key.json'), passphraseFile: at('keys/passphrase.txt') })
  file.write(JSON.stringify(key))
  return key.pub_key.value
}

/** Both redo files have rows that the tables lack only while a flush runs. A write lock on the tables holds the flush up. */
async function killDuringFlush(): Promise<void> {
  const [node, writer, pair] = [network.node(KILLED), network.client(['c1-n2']), await generateKeyPair()]
  const write = () => writer.execute(pair, [{ kind: 'put', key: 'last', value: '' }])
  const { dataFolder } = node.files
  const path = join(dataFolder, 'node.db')
  const tables = new DatabaseSync(path, { timeout: LOCKED_MS })
  await write()
  await network.agreed()
  tables.exec('BEGIN IMMEDIATE')
  await waitFor('transactions in both redo files', WAIT_MS_MAX, async () => {
    await write()
    await sleep(WRITE_PAUSE_MS)
    return redoSegments(tables, dataFolder).filter(({ transactions }) => transactions.length > 0).length === 2
  })
  await node.kill()
  closeWithJournal(tables, path)
}

/** Masters stop last, so that they have nobody to hand the mastership to. */
async function stopNodes(): Promise<void> {
  await killDuringFlush()
  const running = network.nodes.filter((node) => node.running).map(({ files }) => files.node)
  for (const node of running.toSorted((a, b) => Number(KEPT.has(a)) - Number(KEPT.has(b)))) {
    await stopNode(network, node)
  }
}

async function askControlPlane(): Promise<Pick<Answers, 'registries' | 'masters'>> {
  const url = `${network.authorityUrl}/v1/networks/${genesis.network}`
  const ask = (cluster: string) => askRegistry(url, cluster, readFileSync(at(`keys/${cluster}.token`), 'utf8'))
  return { registries: { [C1]: await ask(C1), [C2]: await ask(C2) }, masters: await askMasters(url) }
}

function heldIn(node: string, folder: string): Held {
  const store = openSqliteStore({ folder })
  const height = store.tip()
  const { hash, result } = store.block(height)!
  const { own, base, entries } = store.load()
  const last = entries.at(-1) ?? base
  store.close()
  return { node, height, hash, result, own: own!, log: { index: last.index, hash: last.hash } }
}
