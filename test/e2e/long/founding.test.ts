/**
 * Follows `docs/founding.md` with a folder for each bank, each host and the party of the control plane. Only what the page calls public is copied.
 * The owner of c2 is in SoftHSM, and c3 is its own arbiter.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { listenAlone, writeTlsFiles } from '../../support/manual/by-hand.ts'
import { ManualReader } from '../../support/manual/reader.ts'

const MAIN = join(import.meta.dirname, '../../../node-runtime/src/cli/main.ts')
const CONTROL_PLANE = 'https://baton.example.org'
/** The sites of the nodes of each member. */
const SITES = { c1: 'xy', c2: 'yz', c3: 'zxy', c4: 'xz' }
type Bank = keyof typeof SITES
const BANKS = Object.keys(SITES) as Bank[]
const nodesOf = (bank: Bank) => [...SITES[bank]].map((site, index) => ({ node: `${bank}-n${index + 1}`, site }))
const NODES = BANKS.flatMap(nodesOf).map(({ node }) => node)
const MEMBER_FILES = BANKS.map((bank) => `${bank}.member.json`)
/** A slow preset suits one computer that runs all nodes. */
const PRESET = { '--preset metro': '--preset wan' }

const reader = new ManualReader()
const at = (...path: string[]) => join(reader.folder, ...path)
/** What each party has printed as its public key. */
const keys: Record<string, string> = {}
let fingerprint = ''

beforeAll(async () => {
  for (const folder of [...BANKS, 'neutral', 'hosts', 'bin', 'c2/tokens']) mkdirSync(at(folder), { recursive: true })
  writeFileSync(at('bin/baton'), `#!/bin/sh\nexec "${process.execPath}" "${MAIN}" "$@"\n`, { mode: 0o755 })
  writeFileSync(at('passphrase'), 'correct horse', { mode: 0o600 })
  writeFileSync(at('c2/softhsm.conf'), `directories.tokendir = ${at('c2/tokens')}\n`)
  await reader.start({
    ...(await writeTlsFiles(at('neutral'))),
    PATH: [at('bin'), process.env.PATH].join(delimiter),
    BATON_PASSPHRASE_FILE: at('passphrase'),
    BATON_URL: 'c2-n1.y.example.org:7101',
    SOFTHSM2_CONF: at('c2/softhsm.conf'),
    HSM_MODULE: '/usr/lib/softhsm/libsofthsm2.so',
    HSM_PIN: '123456',
  })
  await reader.done('softhsm2-util --init-token --free --label baton --pin "$HSM_PIN" --so-pin 654321')
})
afterAll(() => reader.stop())

test('[FO1, FO2, FO3] four banks follow the page to a running network', { timeout: 480_000 }, async () => {
  const keysOf = (bank: Bank) => () => ({ ...PRESET, 'KEY-1': keys[`${bank}-n1`]!, 'KEY-2': keys[`${bank}-n2`]! })
  await reader.follow('docs/founding.md', [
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
      shows: /x +the chain pauses.*\n +y +the chain pauses/,
      after: compare,
    },
    { command: 'baton control-plane write', at: 'neutral' },
    { command: 'baton control-plane run', at: 'neutral' },
    { command: 'baton control-plane check', at: 'c1', until: /ok +genesis +trade[\s\S]*4 of 4 answer/ },
    {
      command: 'baton network configure',
      at: 'hosts/c1-n1',
      words: () => ({ FINGERPRINT: fingerprint }),
      after: configureOthers,
    },
    { command: 'baton status', before: startOthers, until: /(?:c\d +c\d-n\d +\w +standby[\s\S]*){4}/ },
    { command: 'baton operator create', at: 'c1' },
  ])
  const token = `--authority-url ${CONTROL_PLANE} --token ann.token`
  await reader.shown(`baton explain c1 ${token}`, /^Yes: /m, at('c1'))
  expect(await reader.done(`baton switchover c1 --to c1-n2 ${token}`, at('c1'))).toContain('c1-n2 is master')
})

test('[FO4] the owner in the HSM submits, freezes a key, admits a node, and replaces its key by another in the HSM', async () => {
  const asOwner = (command: string) => reader.done(command, at('c2'))
  const genesis = '--genesis trade/genesis.json'
  const signer = '--signer-command "$SIGNER"'
  const client = JSON.parse(await asOwner('baton key create --out client.json --json')).publicKey
  writeFileSync(at('c2/admit.jsonl'), `${JSON.stringify({ admit: { member: 'c2', key: client, agent: false } })}\n`)
  expect(await asOwner(`baton submit admit.jsonl ${signer} --public-key owner.public.pem`)).toContain('1 executed')
  expect(await asOwner(`baton account freeze ${client} ${signer} --public-key ${keys.c2}`)).toContain('is frozen')

  await asOwner('$HSM --keypairgen --key-type EC:edwards25519 --id 02')
  await asOwner('$HSM --read-object --type pubkey --id 02 --output-file next.public.pem')
  const next = '"$HSM --sign --mechanism EDDSA --id 02 | base64"'
  const online = `--cluster c2 ${genesis} --authority-url ${CONTROL_PLANE}`
  const rotate = `baton owner rotate-key ${online} ${signer} --new-public-key next.public.pem --out changes.jws --minter-out minter.jsonl`
  const mistaken = await reader.run(`${rotate} --new-signer-command "$SIGNER"`, at('c2'))
  expect(mistaken).toMatchObject({ status: 78, output: expect.stringContaining('has not signed with the key') })
  expect(await asOwner(`${rotate} --new-signer-command ${next}`)).toContain('recorded')
  expect(await asOwner('baton submit minter.jsonl')).toContain('1 executed')

  await asOwner(`baton token create ${online} --signer-command ${next} --owner-changes changes.jws > ../join.token`)
  const joined = await reader.done(
    'baton join --token-file join.token --data hosts/c2-n3 --node c2-n3 --site x --host c2-n3.x.example.org',
  )
  expect(joined).toContain('c2-n3 has joined c2')

  writeFileSync(at('c2/record.jsonl'), '{"put":{"key":"c2/first","value":"from the HSM"}}\n')
  await asOwner(`baton submit record.jsonl --signer-command ${next} --public-key next.public.pem`)
  await reader.shown(`baton query record c2/first ${genesis} --url c4-n1.x.example.org:7101`, /from the HSM/, at('c4'))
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
  // One for each host and the control plane, three owner keys in files, and the client of c2.
  expect(secrets.map(({ party }) => party).sort()).toEqual(parties.toSorted())
  for (const { party, text } of secrets) {
    const raw = Buffer.from(text, 'base64url')
    const forms = [text, raw, raw.toString('hex'), raw.toString('base64')]
    const holders = files.filter(({ bytes }) => forms.some((form) => bytes.includes(form)))
    expect(holders.map((file) => file.party)).toEqual([party])
  }
  const asPem = files.filter(({ bytes }) => /PRIVATE KEY-----\s+[\w+/]{40}/.test(bytes.toString('latin1')))
  expect(asPem.map(({ path }) => path)).toEqual([at('neutral/tls.key')])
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
  for (const file of MEMBER_FILES) for (const party of ['neutral', 'c4']) send(join(file.slice(0, 2), file), party)
}

function send(path: string, party: string): void {
  if (dirname(path) !== party) cpSync(at(path), at(party, path.split('/').at(-1)!), { recursive: true })
}

/** c4 does not take the folder, but assembles its own. */
async function handOut(): Promise<void> {
  for (const bank of ['c1', 'c2', 'c3']) send('neutral/trade', bank)
  const terms = `--authority-url ${CONTROL_PLANE} --authority-public-key ${keys.authority}`
  await reader.done(`baton network assemble ${MEMBER_FILES.toReversed().join(' ')} --out trade ${terms}`, at('c4'))
  await reader.done('diff -r c4/trade neutral/trade')
}

async function compare(first: string): Promise<void> {
  expect(first).not.toContain('WARNING')
  fingerprint = /^fingerprint: (\S+)$/m.exec(first)![1]!
  for (const bank of BANKS.slice(1)) {
    expect(await reader.done(`baton network review trade --member ${bank}.member.json`, at(bank))).toContain(
      fingerprint,
    )
  }
  for (const node of NODES) send(`${node.slice(0, 2)}/trade`, `hosts/${node}`)
}

async function configureOthers(): Promise<void> {
  for (const node of NODES.slice(1)) {
    await reader.done(`baton network configure trade --fingerprint ${fingerprint} --data .`, at('hosts', node))
  }
  for (const node of NODES) listenAlone(at('hosts', node, 'baton.toml'))
}

function startOthers(): void {
  for (const node of NODES.slice(1)) reader.startNode(node)
}
