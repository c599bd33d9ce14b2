/**
 * Follows `docs/network/founding.md` and `docs/network/members.md` with a folder for each bank, each host and the party of the control plane. Only what the page calls public is copied.
 * The owner of c2 is in SoftHSM, and c3 is its own arbiter.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, delimiter, dirname, join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { listenAlone, writeTlsFiles } from '../../support/manual/by-hand.ts'
import { ManualReader, type Step } from '../../support/manual/reader.ts'

const CONTROL_PLANE = 'https://baton.example.org'
/** The sites of the nodes of each member. */
const SITES = { c1: 'xy', c2: 'yz', c3: 'zxy', c4: 'xz' }
type Bank = keyof typeof SITES
const BANKS = Object.keys(SITES) as Bank[]
const nodesOf = (bank: Bank) => [...SITES[bank]].map((site, index) => ({ node: `${bank}-n${index + 1}`, site }))
const NODES = BANKS.flatMap(nodesOf).map(({ node }) => node)
const FOUNDERS = BANKS.slice(0, 3)
const FIRST_NODES = FOUNDERS.flatMap(nodesOf).map(({ node }) => node)
const MEMBER_FILES = FOUNDERS.map((bank) => `${bank}.member.json`)
const GENESIS = '--genesis trade/genesis.json'
const STANDBY = /c\d +c\d-n\d +\w +standby/
/** A slow preset suits one computer that runs all nodes. */
const PRESET = { '--preset metro': '--preset wan' }

const reader = new ManualReader()
const at = (...path: string[]) => join(reader.folder, ...path)
/** For a party that does not have the context of the page. */
const withContext = (file: string, command: string) => `(export BATON_CONTEXT=${file}; ${command})`
const shownOnHost = (node: string, command: string, pattern: RegExp) =>
  reader.shown(withContext('', command), pattern, at('hosts', node))
/** What each party has printed as its public key. */
const keys: Record<string, string> = {}
/** Of the founding, then of the newest change. */
let fingerprint = ''
let signerOfC2 = '"$SIGNER"'

beforeAll(async () => {
  for (const folder of [...BANKS, 'neutral', 'hosts', 'bin', 'c2/tokens']) mkdirSync(at(folder), { recursive: true })
  writeFileSync(at('bin/baton'), `#!/bin/sh\nexec "${process.execPath}" "${batonScript()}" "$@"\n`, { mode: 0o755 })
  writeFileSync(at('passphrase'), 'correct horse', { mode: 0o600 })
  writeFileSync(at('c2/softhsm.conf'), `directories.tokendir = ${at('c2/tokens')}\n`)
  await reader.start({
    ...(await writeTlsFiles(at('neutral'))),
    PATH: [at('bin'), process.env.PATH].join(delimiter),
    BATON_PASSPHRASE_FILE: at('passphrase'),
    // The terminal is that of Ann, who operates c1.
    HOME: at('c1'),
    SOFTHSM2_CONF: at('c2/softhsm.conf'),
    HSM_MODULE: '/usr/lib/softhsm/libsofthsm2.so',
    HSM_PIN: '123456',
  })
  await reader.done('softhsm2-util --init-token --free --label baton --pin "$HSM_PIN" --so-pin 654321')
})
afterAll(() => reader.stop())

const JOINING: readonly Step[] = [
  {
    command: 'baton member propose admit',
    at: 'c1',
    before: () => send('c4/c4.member.json', 'c1'),
    shows: /3 of 4 votes[\s\S]*x +pauses +pauses\n +y +pauses +pauses/,
    after: (output) => handOver(output, 'admit.json', ['c2', 'c3', 'c4']),
  },
  {
    command: 'baton member show',
    at: 'c4',
    before: () => send('c1/trade', 'c4'),
    after: (output) => expect(output).toContain(fingerprint),
  },
  { command: 'baton member sign', at: 'c1', words: () => ({ FINGERPRINT: fingerprint }), after: othersSignAdmission },
  { command: 'baton member submit', at: 'c1', after: newcomerIsTooEarly },
  { command: 'baton member list', at: 'c1' },
  { command: 'baton member submit', at: 'c1' },
  {
    command: 'baton member configure',
    at: 'hosts/c4-n1',
    words: () => ({ FINGERPRINT: fingerprint }),
    after: startSecondOfNewcomer,
  },
  {
    command: 'baton member propose promote',
    at: 'c1',
    before: () => shownOnHost('c4-n1', 'baton status', /Observers: c4\.[\s\S]*c4 +c4-n\d +\w +standby/),
    after: (output) => signInTurn(output, 'promote', ['c1', 'c2', 'c3']),
  },
  { command: 'baton member submit', at: 'c1' },
  { command: 'baton member list', until: /^c4 +voter/m },
]

const LEAVING: readonly Step[] = [
  {
    command: 'baton member propose leave',
    at: 'c1',
    shows: /WARNING: 3 members/,
    after: (output) => signInTurn(output, 'leave', ['c3', 'c4', 'c1']),
  },
  { command: 'baton member submit', at: 'c1', before: refusedWhileAMemberIsAway },
  { command: 'baton member submit', at: 'c1' },
]

test('[FO1, FO2, FO3, MB61, MB64] three banks found a network, a fourth joins, and one leaves', {
  timeout: 900_000,
}, async () => {
  const keysOf = (bank: Bank) => () => ({ ...PRESET, 'KEY-1': keys[`${bank}-n1`]!, 'KEY-2': keys[`${bank}-n2`]! })
  await reader.follow('docs/network/founding.md', [
    { command: 'baton key create', at: 'neutral', after: (output) => noteKey('authority', output) },
    { command: 'baton key create', after: otherHostsMakeKeys },
    { command: 'baton key create', at: 'c1' },
    { command: 'baton member create', at: 'c1', words: keysOf('c1') },
    { command: '$HSM --keypairgen', at: 'c2', shows: /never extractable/ },
    { command: '$HSM --read-object', at: 'c2' },
    { command: 'baton key show', at: 'c2', after: (output) => noteKey('c2', output) },
    { command: 'baton member create', at: 'c2', words: keysOf('c2'), after: otherOwnersSign },
    {
      command: 'baton network assemble',
      at: 'neutral',
      words: () => ({ 'AUTHORITY-KEY': keys.authority! }),
      after: handOut,
    },
    {
      command: 'baton network review',
      at: 'c1',
      shows: /x +the chain pauses[\s\S]*WARNING: 3 members are too few/,
      after: compare,
    },
    { command: 'baton control-plane write', at: 'neutral' },
    { command: 'baton control-plane run', at: 'neutral' },
    { command: 'baton control-plane check', at: 'c1', until: /ok +genesis +trade[\s\S]*3 of 3 answer/ },
    {
      command: 'baton network configure',
      at: 'hosts/c1-n1',
      words: () => ({ FINGERPRINT: fingerprint }),
      after: configureOthers,
    },
    { command: 'baton status', at: 'hosts/c1-n1', before: startOthers, until: STANDBY, after: othersHaveStandbys },
    { command: 'baton operator create', at: 'c1' },
    { command: 'echo', at: 'c1' },
    ...JOINING,
    ...LEAVING,
  ])
  for (const { node } of nodesOf('c3')) await reader.end(node)
  await reader.shown(`baton explain c1`, /^Yes: /m, at('c1'))
  expect(await reader.done(`baton switchover c1 --to c1-n2`, at('c1'))).toContain('c1-n2 is master')
})

test('[FO4] the owner in the HSM submits, freezes a key, admits a node, and replaces its key by another in the HSM', async () => {
  const asOwner = (command: string) => reader.done(withContext('cy.context.json', command), at('c2'))
  const signer = '--signer-command "$SIGNER"'
  await reader.done(
    withContext('', `baton operator create --role client --name Cy --expires 1d ${GENESIS} ${signer} --out cy.token`),
    at('c2'),
  )
  const client = JSON.parse(await asOwner('baton key create --out client.json --json')).publicKey
  writeFileSync(at('c2/admit.jsonl'), `${JSON.stringify({ admit: { member: 'c2', key: client, agent: false } })}\n`)
  expect(await asOwner(`baton submit admit.jsonl ${signer} --public-key owner.public.pem`)).toContain('1 executed')
  expect(await asOwner(`baton account freeze ${client} ${signer} --public-key ${keys.c2}`)).toContain('is frozen')

  await asOwner('$HSM --keypairgen --key-type EC:edwards25519 --id 02')
  await asOwner('$HSM --read-object --type pubkey --id 02 --output-file next.public.pem')
  const next = '"$HSM --sign --mechanism EDDSA --id 02 | base64"'
  const online = `--cluster c2 ${GENESIS} --authority-url ${CONTROL_PLANE}`
  const rotate = `baton owner rotate-key ${online} ${signer} --new-public-key next.public.pem --out changes.jws`
  const mistaken = await reader.run(`${rotate} --new-signer-command "$SIGNER"`, at('c2'))
  expect(mistaken).toMatchObject({ status: 78, output: expect.stringContaining('has not signed with the key') })
  expect(await asOwner(`${rotate} --new-signer-command ${next}`)).toContain('the old key has no rights on the ledger')

  signerOfC2 = next

  await asOwner(`baton token create ${online} --signer-command ${next} --owner-changes changes.jws > ../join.token`)
  const joined = await reader.done(
    'baton join --token-file join.token --data hosts/c2-n3 --node c2-n3 --site x --host c2-n3.x.example.org',
  )
  expect(joined).toContain('c2-n3 has joined c2')

  writeFileSync(at('c2/record.jsonl'), '{"put":{"key":"c2/first","value":"from the HSM"}}\n')
  await asOwner(`baton submit record.jsonl --signer-command ${next} --public-key next.public.pem`)
  await shownOnHost('c4-n1', `baton query record c2/first --genesis ${at('c4/trade/genesis.json')}`, /from the HSM/)
})

test('[MB61, MB63] an owner objects to a claim, and a lost key is replaced', { timeout: 300_000 }, async () => {
  const asC4 = (command: string) => reader.done(`${command} ${GENESIS}`, at('c4'))
  const change = async (name: string, proposal: string, signers: readonly Bank[]) => {
    await signInTurn(await reader.done(`${proposal} ${GENESIS} --out ${name}.json`, at('c1')), name, signers)
    // The replaced key of c2 spoils nothing, and neither does a second sender.
    send(`c1/${name}.signed.json`, 'c2')
    const sign = `baton member sign ${name}.signed.json --fingerprint ${fingerprint} --signer-command "$SIGNER"`
    await reader.done(`${sign} ${GENESIS} --out ${name}.more.json`, at('c2'))
    const submit = `baton member submit ${name}.more.json ${GENESIS}`
    const output = await reader.done(`${submit} & ${submit} && wait $!`, at('c2'))
    expect([output.match(/is made/g)?.length, output.includes('does not count the signature')]).toEqual([2, true])
  }
  await change('wait', 'baton policy propose --owner-key-wait 1s', ['c1', 'c2', 'c4'])
  await reader.follow('docs/network/members.md', [
    { command: 'baton member propose eject', at: 'c1', shows: /c4 is ejected/ },
    { command: 'baton key create', at: 'c4', after: (output) => noteKey('new', output) },
    {
      command: 'baton member propose owner-key',
      at: 'c1',
      words: () => ({ 'NEW-KEY': keys.new! }),
      after: (output) => signInTurn(output, 'claim', ['c1', 'c2']),
    },
    { command: 'baton member submit', at: 'c1' },
    { command: 'baton owner take-over', at: 'c4', until: /is the owner key of c4/ },
    {
      command: 'baton owner object',
      at: 'c4',
      words: () => ({ 'owner.json': 'new-owner.json' }),
      async before() {
        await change('again', `baton member propose owner-key c4 --key ${(await generateKeyPair()).publicKey}`, [
          'c1',
          'c2',
        ])
        await shownOnHost('c4-n1', 'baton status', /c4-n1, c4-n2 +owner-key-claimed/)
      },
    },
  ])
  await asC4(`baton owner changes --authority-url ${CONTROL_PLANE} --out changes.jws`)
  await asC4(
    'baton operator create --cluster c4 --role viewer --name Bo --expires 1d --owner-key new-owner.json --owner-changes changes.jws --out bo.token',
  )
  await reader.shown(`baton explain c4 --authority-url ${CONTROL_PLANE} --token bo.token`, /^Yes: /m, at('c4'))
})

test('[FO1] no private key is in the folders of two parties', async () => {
  await reader.endAll()
  const parties = [...BANKS, 'neutral', ...readdirSync(reader.hosts).map((node) => `hosts/${node}`)]
  const files = parties.flatMap((party) =>
    readdirSync(at(party), { recursive: true, encoding: 'utf8' })
      .map((path) => at(party, path))
      .filter((path) => statSync(path).isFile())
      .map((path) => ({ party, path, bytes: readFileSync(path) })),
  )
  const secrets = files.flatMap(({ party, bytes }) =>
    [...bytes.toString('latin1').matchAll(/"(?:d|pkcs8)": ?"([\w+/=-]{43,})"/g)].map(([, text]) => ({
      party,
      text: text!,
    })),
  )
  // One for each host and the control plane, three owner keys in files, the client of c2, and the new key of c4.
  expect(secrets.map(({ party }) => party).sort()).toEqual([...parties, 'c4'].sort())
  for (const { party, text } of secrets) {
    const raw = Buffer.from(text, 'base64url')
    const forms = [text, raw, raw.toString('hex'), raw.toString('base64')]
    const holders = files.filter(({ bytes }) => forms.some((form) => bytes.includes(form)))
    expect(holders.map((file) => file.party)).toEqual([party])
  }
  const asPem = files.filter(({ bytes }) => /PRIVATE KEY-----\s+[\w+/]{40}/.test(bytes.toString('latin1')))
  const ofApis = NODES.map((node) => at('hosts', node, 'data/api.pem'))
  expect(asPem.map(({ path }) => path).sort()).toEqual([...ofApis, at('neutral/tls.key')].sort())
})

function noteKey(party: string, output: string): void {
  keys[party] = /account: (\S+)/.exec(output)![1]!
}

async function otherHostsMakeKeys(first: string): Promise<void> {
  noteKey('c1-n1', first)
  for (const node of NODES.slice(1))
    noteKey(node, await reader.done(`baton key create --out hosts/${node}/node.key.json`))
}

async function otherOwnersSign(): Promise<void> {
  for (const bank of ['c3', 'c4'] as const) {
    const nodes = nodesOf(bank).map(
      ({ node, site }) => `--node ${node},${site},${node}.${site}.example.org,${keys[node]}`,
    )
    const own = `--cluster ${bank} ${nodes.join(' ')} --preset wan ${bank === 'c3' ? '--majority' : ''}`
    await reader.done('baton key create --out owner.json', at(bank))
    await reader.done(
      `baton member create --network trade ${own} --owner-key owner.json --out ${bank}.member.json`,
      at(bank),
    )
  }
  for (const file of MEMBER_FILES) for (const party of ['neutral', 'c3']) send(join(file.slice(0, 2), file), party)
}

function send(path: string, party: string): void {
  if (dirname(path) !== party) cpSync(at(path), at(party, path.split('/').at(-1)!), { recursive: true })
}

/** c3 also assembles the same files, which makes another network. */
async function handOut(): Promise<void> {
  for (const bank of FOUNDERS) send('neutral/trade', bank)
  const terms = `--authority-url ${CONTROL_PLANE} --authority-public-key ${keys.authority} --control-plane-site outside`
  await reader.done(`baton network assemble ${MEMBER_FILES.toReversed().join(' ')} --out again ${terms}`, at('c3'))
  const [agreed, again] = ['trade', 'again'].map((name) =>
    JSON.parse(readFileSync(at('c3', name, 'genesis.json'), 'utf8')),
  )
  expect(again.createdAt).not.toBe(agreed.createdAt)
  expect({ ...again, createdAt: agreed.createdAt }).toEqual(agreed)
}

async function compare(first: string): Promise<void> {
  noteFingerprint(first)
  for (const bank of FOUNDERS.slice(1)) {
    expect(await reader.done(`baton network review trade --member ${bank}.member.json`, at(bank))).toContain(
      fingerprint,
    )
  }
  for (const node of FIRST_NODES) send(`${node.slice(0, 2)}/trade`, `hosts/${node}`)
}

async function configureOthers(): Promise<void> {
  for (const node of FIRST_NODES.slice(1)) {
    await reader.done(`baton network configure trade --fingerprint ${fingerprint} --data .`, at('hosts', node))
  }
  for (const node of FIRST_NODES) listenAlone(at('hosts', node, 'baton.toml'))
}

function startOthers(): void {
  for (const node of FIRST_NODES.slice(1)) reader.startNode(node)
}

async function othersHaveStandbys(): Promise<void> {
  for (const bank of FOUNDERS.slice(1))
    await shownOnHost(`${bank}-n1`, 'baton status', new RegExp(`${bank} +${bank}-n\\d +\\w +standby`))
}

function noteFingerprint(output: string): void {
  fingerprint = /^fingerprint: (\S+)$/m.exec(output)![1]!
}

/** @param output of the command with which c1 has proposed the change */
function handOver(output: string, file: string, banks: readonly Bank[]): void {
  noteFingerprint(output)
  for (const bank of banks) send(`c1/${file}`, bank)
}

function sign(bank: Bank, file: string, out: string): Promise<string> {
  const key = bank === 'c2' ? `--signer-command ${signerOfC2}` : '--owner-key owner.json'
  return reader.done(`baton member sign ${file} --fingerprint ${fingerprint} ${GENESIS} ${key} --out ${out}`, at(bank))
}

async function othersSignAdmission(): Promise<void> {
  for (const bank of ['c2', 'c3'] as const) {
    await sign(bank, 'admit.json', `admit.${bank}.json`)
    send(`${bank}/admit.${bank}.json`, 'c1')
  }
}

/** Passes NAME.json from c1 through the banks, and back to c1 as NAME.signed.json. */
async function signInTurn(output: string, name: string, banks: readonly Bank[]): Promise<void> {
  noteFingerprint(output)
  let file = `c1/${name}.json`
  for (const bank of banks) {
    send(file, bank)
    await sign(bank, basename(file), `${name}.${bank}.json`)
    file = `${bank}/${name}.${bank}.json`
  }
  cpSync(at(file), at(`c1/${name}.signed.json`))
}

function configuration(): string {
  return `baton member configure admit.json --fingerprint ${fingerprint} --authority-url ${CONTROL_PLANE} --data .`
}

async function newcomerIsTooEarly(): Promise<void> {
  for (const { node } of nodesOf('c4')) send('c4/admit.json', `hosts/${node}`)
  expect((await reader.run(configuration(), at('hosts/c4-n1'))).output).toContain('does not know that this change')
  expect(readdirSync(at('hosts/c4-n1')).sort()).toEqual(['admit.json', 'node.key.json'])
}

async function startSecondOfNewcomer(): Promise<void> {
  await reader.done(configuration(), at('hosts/c4-n2'))
  for (const { node } of nodesOf('c4')) listenAlone(at('hosts', node, 'baton.toml'))
  reader.startNode('c4-n2')
}

async function refusedWhileAMemberIsAway(): Promise<void> {
  const away = nodesOf('c4').map(({ node }) => node)
  for (const node of away.toReversed()) await reader.end(node)
  expect(await reader.run(`baton member submit leave.signed.json ${GENESIS}`, at('c1'))).toMatchObject({
    status: 65,
    output: expect.stringContaining('would stop the chain'),
  })
  for (const node of away) reader.startNode(node)
  // Each node has its own links and its own votes for the newest block, so this waits for the node that the page asks.
  const dryRun = `baton member submit leave.signed.json --dry-run`
  await reader.shown(dryRun, /nothing was sent/, at('c1'))
}
