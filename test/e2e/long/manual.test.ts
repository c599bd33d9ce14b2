/** Types every command of the manual as printed, page by page, in a network that the pages themselves have made. */
import { createHmac } from 'node:crypto'
import { copyFileSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { listenAlone, writeTlsFiles } from '../../support/manual/by-hand.ts'
import { ManualReader, type Step } from '../../support/manual/reader.ts'
import { blocksOf, MANUAL, page, shellBlocksOf } from '../../tidy/markdown.ts'

const ROOT = join(import.meta.dirname, '../../..')
/** With c1-n1, a whole cluster c1, and of the others what the chain needs. */
const RUNNING = ['c1-n2', 'c1-n3', 'c2-n1', 'c3-n1', 'c4-n1']
/** The first is for those who change Baton itself. The commands of the others run in tests of their own: `samples`, `applications`, `cometbft*`, `copies`, `drill`, `sample-project`, `firewalls`, `founding`, `java-page`, `one-machine`, `lost-side`, `recovery`, `release-*`. */
const ELSEWHERE = [
  'CONTRIBUTING.md',
  'docs/ledger/accounts.md',
  'docs/ledger/applications.md',
  'docs/ledger/java.md',
  'docs/ledger/sealed-records.md',
  'docs/ledger/testing.md',
  'docs/network/firewalls.md',
  'docs/network/founding.md',
  'docs/network/install.md',
  'docs/network/members.md',
  'docs/operate/drills.md',
  'docs/operate/recovery.md',
  'docs/operate/rolling-restart.md',
  'docs/operate/splits.md',
  'docs/start/one-machine.md',
  'docs/start/own-consensus.md',
  'docs/storage/copies.md',
  'docs/validator/cometbft.md',
  'docs/validator/hsm.md',
  'docs/validator/remote-signers.md',
  'docs/validator/shares.md',
  'docs/validator/sign-state.md',
  'docs/validator/signers-apart.md',
  'docs/validator/validator-hosts.md',
]
/** Of `baton explain`. */
const CAN_FAIL_OVER = /^Yes: /m
const CONTROL_PLANE = 'https://baton.example.org'

/** One computer runs all nodes. */
const SLOW = { heartbeatMs: 250, suspectAfterMs: 2_500, masterTtlMs: 5_000, startupGraceMs: 5_000 }
const slowly = () => ({ 'network init': 'network init --policy slow.json' })

const reader = new ManualReader()
const at = (...path: string[]) => join(reader.folder, ...path)

beforeAll(async () => {
  writeFileSync(at('passphrase'), 'correct horse', { mode: 0o600 })
  writeFileSync(at('slow.json'), JSON.stringify(SLOW))
  mkdirSync(reader.hosts)
  await reader.start({
    ...(await writeTlsFiles(reader.folder)),
    BATON_PASSPHRASE_FILE: at('passphrase'),
  })
})
afterAll(() => reader.stop())

test('README.md and deployment.md make a network, control-plane.md runs its control plane, and nodes.md a node', {
  timeout: 480_000,
}, async () => {
  await reader.follow('README.md', [{ command: 'npm pack', at: ROOT, after: takeTarball }])
  await reader.follow('docs/network/deployment.md', [
    { command: 'baton network init', words: slowly, shows: /4 clusters, 12 nodes/, after: () => prepare('trade') },
    {
      command: 'baton control-plane check',
      before: followControlPlane,
      shows: /4 of 4 answer/,
    },
    { command: 'baton status', before: followNodes },
  ])
})

async function followControlPlane(): Promise<void> {
  copyFileSync(at('trade/genesis.json'), at('genesis.json'))
  copyFileSync(at('trade/authority/authority.key.json'), at('authority.key.json'))
  await reader.follow('docs/network/control-plane.md', [
    {
      command: 'baton control-plane backup',
      before: controlPlaneAnswers,
      after: () => expect(readdirSync(at('copy-of-today'))).not.toEqual([]),
    },
    { command: 'baton control-plane write', shows: /it runs outside the sites/ },
    { command: 'baton control-plane check', shows: /ok +genesis +trade[\s\S]*4 of 4 answer/ },
  ])
}

/** Installs a node, replaces the host of another one, and rebuilds that. */
async function followNodes(): Promise<void> {
  for (const node of RUNNING) startFrom('trade', node)
  await reader.follow('docs/network/nodes.md', [
    { command: 'mkdir -p', at: 'trade/nodes' },
    { command: 'systemctl daemon-reload', at: 'hosts/c1-n1' },
    { command: 'baton status', at: 'hosts/c1-n1', until: /c1-n1 +x +master[\s\S]*c1-n1,c1-n2/ },
    { command: 'baton node replace', before: () => lose('c1-n3'), until: /refused from now on/ },
    {
      command: 'baton join',
      after: async () => {
        listenAlone(at('hosts/c1-n3/baton.toml'))
        reader.startNode('c1-n3')
        await reader.shown('baton status', /c1-n3 +\w+ +(standby|ordinary) .* ok/)
      },
    },
    { command: 'systemctl stop', at: 'hosts/c1-n3' },
    { command: 'baton rebuild', at: 'hosts/c1-n3', answer: 'c1-n3', shows: /old database is in .*aside/ },
    { command: 'systemctl start', at: 'hosts/c1-n3' },
  ])
}

test('backup.md copies a running node, verifies the copy, and restores it', async () => {
  const words = () => ({ '/mnt/backups': at('backups') })
  const onHost = { at: 'hosts/c1-n2', words }
  await reader.follow('docs/storage/backup.md', [
    { ...onHost, command: 'sudo -u baton baton backup', shows: /has the data of c1-n2 at height/ },
    { ...onHost, command: 'sudo -u baton baton verify', shows: /valid: backup [\s\S]*it is of c1-n2/ },
    {
      ...onHost,
      command: 'sudo -u baton baton verify',
      shows: /valid: data [\s\S]*it is of c1-n2[\s\S]*result at height 1: /,
    },
    { ...onHost, command: 'systemctl stop' },
    { ...onHost, command: 'sudo -u baton baton rebuild', shows: /The backup is restored/ },
    { ...onHost, command: 'systemctl start' },
    { ...onHost, command: 'baton status', until: /c1-n2 +\w+ +(standby|ordinary) .* ok/ },
  ])
})

test('submitting.md shows what a table becomes, and submits it', async () => {
  const key = keyIn(await reader.done('baton key create --out client.json'))
  const admit = JSON.stringify({ admit: { member: 'c1', key, agent: false } })
  await reader.done(`echo '${admit}' | baton submit - --key trade/owners/c1.key.pem`)
  writeFileSync(at('receivables.csv'), 'Invoice no.;Buyer;Amount\nAR-00123;Müller & Söhne;1.234,50\n')
  await reader.follow('docs/ledger/submitting.md', [
    { command: 'baton submit', shows: /receivable\/AR-00123/ },
    { command: 'baton submit', shows: /1 executed/ },
  ])
})

test('reading.md exports what the chain has', async () => {
  rmSync(at('receivables.csv'))
  const { height } = JSON.parse(await reader.done('baton block latest --json')) as { height: number }
  await reader.follow('docs/ledger/reading.md', [
    // The chain is young.
    { command: 'baton export transactions', words: () => ({ 1001: '1', 2000: String(height) }), shows: /AR-00123/ },
  ])
  expect(readFileSync(at('receivables.csv'), 'utf8')).toContain('receivable/AR-00123')
})

test('policies.md changes the policy of a cluster', async () => {
  copyFileSync(at('trade/owners/c1.key.pem'), at('c1.key.pem'))
  await reader.follow('docs/network/policies.md', [
    { command: 'baton policy show', shows: /c1 +0 +/ },
    { command: 'baton policy change', shows: /dry run: policy 1 of c1/ },
    { command: 'baton policy change', shows: /policy 1 of c1 is in force/ },
    { command: 'baton policy change', shows: /c1 already has these values/ },
    { command: 'baton policy send', shows: /policy 2 of c1 is in force/ },
    { command: 'baton policy propose', shows: /heartbeatBlockMs: 10000 → 30000/ },
  ])
})

test('keys.md joins a node and replaces every kind of key', async () => {
  let publicKey = ''
  const words = () => ({ 'PUBLIC-KEY': publicKey })
  copyFileSync(at('trade/owners/c1.key.pem'), at('owner.json'))
  await reader.follow('docs/network/keys.md', [
    { command: 'baton token show', shows: /c1/ },
    { command: 'baton join', after: () => listenAlone(at('hosts/c1-n4/baton.toml')) },
    { command: 'baton node list', until: /c1-n4/ },
    {
      command: 'sudo -u baton baton key rotate',
      at: 'hosts/c1-n2',
      after: (output) => {
        publicKey = keyIn(output)
        copyFileSync(at('hosts/c1-n2/node.certificate.jws'), at('node.certificate.jws'))
      },
    },
    { command: 'baton node certify', words, after: () => copyFileSync(at('next.jws'), at('hosts/c1-n2/next.jws')) },
    { command: 'systemctl stop', at: 'hosts/c1-n2' },
    { command: 'sudo -u baton baton key install', at: 'hosts/c1-n2' },
    { command: 'systemctl start', at: 'hosts/c1-n2' },
    { command: 'baton node revoke', shows: /dry run: the key \S+ can never be used again/ },
    { command: 'baton owner rotate-key', shows: /the old key has no rights on the ledger/ },
    {
      command: 'baton node certify',
      before: () => copyFileSync(at('hosts/c1-n1/node.certificate.jws'), at('node.certificate.jws')),
    },
    {
      command: 'baton owner rotate-key',
      // The owner of c1 can replace its key again when the window has ended.
      words: () => ({ 'cluster c1': 'cluster c2', HEIGHT: '90000' }),
      before: async () => {
        copyFileSync(at('trade/owners/c2.key.pem'), at('owner.json'))
        rmSync(at('next-owner.json'))
        await reader.done('baton key create --passphrase --out next-owner.json')
      },
    },
    ...authoritySteps(),
  ])
})

function authoritySteps(): readonly Step[] {
  const words = { OLD: '', NEW: '' }
  return [
    {
      command: 'baton key create',
      after: (output) => {
        words.NEW = keyIn(output)
        words.OLD = JSON.parse(readFileSync(at('genesis.json'), 'utf8')).authorityKeys[0]
      },
    },
    { command: 'baton authority propose', words: () => words },
    { command: 'baton authority sign', before: () => copyFileSync(at('trade/owners/c1.key.pem'), at('owner.json')) },
    {
      command: 'cat window',
      before: () => agree('window', ['c2', 'c3']),
      after: () => reader.restart('control-plane', { 'authority.key.json': 'next-authority.json' }),
    },
    { command: 'baton authority propose', words: () => words, before: controlPlaneAnswers },
    {
      command: 'cat close',
      before: () => agree('close', ['c1', 'c2', 'c3']),
      after: async () => {
        await reader.restart('control-plane')
        await controlPlaneAnswers()
        const output = await reader.done(`baton control-plane check ${CONTROL_PLANE} --genesis genesis.json`)
        expect(output).toMatch(new RegExp(`ok +authority key +${words.NEW}`))
      },
    },
  ]
}

/** These owners do what the page shows for c1. */
async function agree(proposal: string, clusters: readonly string[]): Promise<void> {
  for (const cluster of clusters) {
    const file = `${proposal}-${cluster}.jws`
    const owner = `--cluster ${cluster} --owner-key trade/owners/${cluster}.key.pem`
    await reader.done(`baton authority sign ${proposal}.json ${owner} --out ${file}`)
    await reader.done(`baton node send ${file} --authority-url ${CONTROL_PLANE} --yes`)
  }
}

function controlPlaneAnswers(): Promise<string> {
  return reader.done(`curl --retry 60 --retry-delay 1 --retry-all-errors -sf ${CONTROL_PLANE}/healthz`)
}

test('operating.md looks at a cluster, and switches it', async () => {
  await reader.follow('docs/operate/operating.md', [
    { command: 'baton status', until: /c1 +c1-n2 +y +standby/ },
    {
      command: 'baton switchover c1 --to c1-n2',
      // The page before has restarted the control plane, to which the nodes return one by one.
      before: () => reader.shown('baton explain c1', CAN_FAIL_OVER),
      shows: /c1-n2 is master/,
    },
    { command: 'baton failover', answer: 'c1', shows: /c1-n2/ },
    { command: 'baton evict', answer: 'c1' },
    { command: 'baton clear', answer: 'c1' },
    { command: 'baton events c1 --last 20', shows: /bar-lifted +Ann: baton clear/ },
    { command: 'baton events c1 --kind', shows: /granted/ },
  ])
})

test('moves.md clears a node', async () => {
  await reader.follow('docs/operate/moves.md', [{ command: 'baton clear', answer: 'c1' }])
})

test('alerts.md checks the signature of a webhook', async () => {
  const body = '{"format":"baton-alert/1"}'
  await reader.follow('docs/reference/alerts.md', [
    {
      command: 'openssl dgst',
      before: () => {
        writeFileSync(at('webhook.secret'), 'a secret of the webhook')
        writeFileSync(at('body.json'), body)
      },
      shows: new RegExp(createHmac('sha256', 'a secret of the webhook').update(body).digest('hex')),
    },
  ])
})

test('console.md starts the console with the token of that operator', async () => {
  await reader.follow('docs/operate/console.md', [
    { command: 'baton console', shows: /console of trade: http:\S+#key=/ },
  ])
})

test('access.md makes the context of a program, and a token for the API', async () => {
  await reader.follow('docs/network/access.md', [
    { command: 'baton operator create', before: () => copyFileSync(at('trade/owners/c1.key.pem'), at('owner.json')) },
    { command: 'BATON_CONTEXT', shows: /^block +\d+/m },
    ...['openssl', 'echo', 'chmod'].map((command) => ({ command, at: 'hosts/c1-n1' })),
  ])
})

test('client.md: its program submits a transaction and reads the record', async () => {
  await reader.follow('docs/ledger/client.md')
  const [program] = blocksOf(page('docs/ledger/client.md').text, 'ts')
  writeFileSync(at('program.mts'), `${program}\nconsole.log(height, receipt, value)\n`)
  const { status, output } = await reader.run('node program.mts')
  expect({ status, output }).toMatchObject({ status: 0, output: expect.stringContaining('ok: true') })
})

test('upgrades.md renews the control plane and restarts a node', async () => {
  await reader.follow('docs/upgrade/upgrades.md', [{ command: 'systemctl restart', at: 'hosts/c1-n1' }])
})

test('a node accepts the token that access.md has made', async () => {
  const latest =
    'BATON_CONTEXT= BATON_API_CA=hosts/c1-n1/data/api-ca.pem baton block latest --url https://c1-n1.x.example.org:7101'
  await reader.shown(`BATON_API_TOKEN_FILE=hosts/c1-n1/app.token ${latest}`, /^block +\d+/m)
  expect((await reader.run(latest)).output).toContain('UNAUTHENTICATED')
})

test('kubernetes.md writes the manifests of a member', async () => {
  await reader.follow('docs/network/kubernetes.md')
})

test('own-arbiter.md replaces the host of an arbiter node', async () => {
  await reader.endAll()
  reader.newTerminal()
  rmSync(reader.hosts, { recursive: true })
  rmSync(at('ann.token'))
  await reader.follow('docs/network/own-arbiter.md', [
    {
      command: 'baton network init',
      words: slowly,
      after: async () => {
        prepare('own')
        copyFileSync(at('own/genesis.json'), at('genesis.json'))
        copyFileSync(at('own/owners/c1.key.pem'), at('owner.json'))
        for (const node of ['c1-n1', 'c1-n2', 'c1-n3']) startFrom('own', node)
        const token = '--genesis own/genesis.json --owner-key owner.json --out ann.token'
        await reader.done(`baton operator create --cluster c1 --role operator --name Ann --expires 1d ${token}`)
      },
    },
    { command: 'BATON_CONTEXT', until: CAN_FAIL_OVER },
    {
      command: 'BATON_CONTEXT',
      before: async () => {
        await lose('c1-n2')
        for (const file of ['baton.toml', 'genesis.json', 'api.tokens'])
          cpSync(at('own/nodes/c1-n1', file), at('c1-n1', file))
      },
      until: /refused from now on/,
    },
    { command: 'baton join', after: () => listenAlone(at('hosts/c1-n2/baton.toml')) },
  ])
  await reader.shown(
    'BATON_CONTEXT=ann.context.json baton explain c1 --authority-url https://c1-n2.y.example.org:7101',
    CAN_FAIL_OVER,
  )
})

test('every other page shows no command', () => {
  const pages = MANUAL.filter(({ path, text }) => !reader.read.has(path) && shellBlocksOf(text).length > 0)
  expect(pages.map(({ path }) => path).sort()).toEqual(ELSEWHERE)
})

/** Copies the folder of a node to its host, and starts it there. */
function startFrom(network: string, node: string): void {
  cpSync(at(network, 'nodes', node), at('hosts', node), { recursive: true })
  reader.startNode(node)
}

async function lose(node: string): Promise<void> {
  await reader.end(node)
  rmSync(at('hosts', node), { recursive: true })
}

function keyIn(output: string): string {
  return /(?<![\w-])[\w-]{43}(?![\w-])/.exec(output)![0]
}

function takeTarball(): void {
  const tarball = readdirSync(ROOT).find((file) => file.endsWith('.tgz'))!
  copyFileSync(join(ROOT, tarball), at(tarball))
  rmSync(join(ROOT, tarball))
}

/** All hosts are this one: each node listens on an address of its own. */
function prepare(network: string): void {
  const files = readdirSync(at(network), { recursive: true, encoding: 'utf8' }).map((file) => at(network, file))
  for (const file of files.filter((path) => path.endsWith('/baton.toml'))) listenAlone(file)
}
