/** The commands of owners and operators against a real control plane. Its only node has a closed API, and starts in the last test. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { BatonClient, loadContext, loadKey } from '../../node-runtime/src/client/index.ts'
import { startLocalAuthority } from '../../node-runtime/src/operator/control-plane/local-authority.ts'
import { addressesOfPorts } from '../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork, type NetworkFiles } from '../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../node-runtime/src/operator/network/layouts.ts'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'
import { type RunOptions, runBaton } from '../unit/cli/run-baton.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-commands-'))
let files: NetworkFiles
let authority: Awaited<ReturnType<typeof startLocalAuthority>>

beforeAll(async () => {
  const [port, ...ports] = (await freePorts(3)) as [number, number, number]
  files = await createNetwork({
    network: 'trade',
    out: join(folder, 'network'),
    clusters: planLayout({ layout: 'custom', clusters: ['c1'], sites: ['x'], nodesPerCluster: 1 }),
    addressOf: addressesOfPorts(ports),
    settings: { isApiClosed: true },
    ledgerSettings: { 'format-1': 0 },
    authorityUrl: `http://127.0.0.1:${port}`,
  })
  authority = await startLocalAuthority({
    port,
    persistFolder: join(folder, 'authority'),
    genesis: files.genesis,
    authorityKeyJwk: readFileSync(files.authorityKeyFile, 'utf8'),
  })
})
afterAll(async () => {
  await authority?.stop()
  rmSync(folder, { recursive: true, force: true })
})

async function succeeds(args: readonly string[], options: RunOptions = {}): Promise<string> {
  const { status, stdout, stderr } = await runBaton(args, options)
  if (status !== 0) throw new Error(stderr)
  return stdout
}

const genesis = () => ['--genesis', files.genesisFile]
const signed = () => [...genesis(), '--cluster', 'c1', '--owner-key', files.owners[0]!.keyFile]
const online = () => ['--authority-url', authority.url]
const NO_URL = { BATON_URL: undefined as never }
const withContext = () => ({ env: { BATON_CONTEXT: files.contextFile } })

test('[ID3, ID8, CLI9, CLI11] a join token comes from standard input or a file; the node that has never started is listed and revoked by name', async () => {
  const token = await succeeds(['token', 'create', ...signed(), ...online(), '--uses', '2', '--site', 'x'])
  const file = join(folder, 'c1.token')
  writeFileSync(file, token, { mode: 0o600 })
  const joining = (node: string) => ['--data', join(folder, node), '--node', node, '--host', '127.0.0.1']
  await succeeds(['join', '-', ...joining('c1-n2')], { input: token })
  await succeeds(['join', '--token-file', file, ...joining('c1-n3')])
  const { id } = JSON.parse(await succeeds(['token', 'show', '-', '--json'], { input: token })) as { id: string }

  expect((await runBaton(['node', 'list', ...genesis(), ...online()])).stderr).toContain('UNAUTHENTICATED')
  const list = () => succeeds(['node', 'list'], withContext())
  expect(await list()).toMatch(/c1-n2 .*never started[\s\S]*c1-n3 .*never started/)

  const revoke = (...what: string[]) => ['node', 'revoke', ...what, ...signed(), ...online(), '--reason', 'a test']
  const wholeToken = await succeeds(revoke('--join-token', id, '--dry-run'))
  expect(wholeToken).toMatch(
    /dry run: c1-n2 has never started; its key [\s\S]*dry run: c1-n3 has never started; its key /,
  )
  const dry = await succeeds(revoke('c1-n2', '--dry-run'))
  expect(dry).toMatch(
    /dry run: c1-n2 was admitted to c1 and has never started: it never can\ndry run: the key .* can never be used again/,
  )
  expect(await list()).not.toContain('revoked')

  expect((await runBaton(revoke('c1-n2'))).stderr).toContain('needs a confirmation, and there is no terminal')
  await succeeds(revoke('c1-n2', '--yes'))
  await expect.poll(list, { timeout: 10_000 }).toMatch(/c1-n2 .*revoked[\s\S]*c1-n3 .*never started/)
})

test('[CLI9] `node send --dry-run` says what the signed lines end, and sends nothing', async () => {
  const file = join(folder, 'operator.jws')
  await succeeds(['operator', 'revoke', 'token-1', ...signed(), '--reason', 'a test', '--out', file, '--yes'])
  const send = ['node', 'send', file, ...genesis(), ...online()]
  const dry = await succeeds([...send, '--dry-run'])
  expect(dry).toContain('dry run: the operator token token-1 of c1 can never be used again')
  expect(await succeeds([...send, '--yes'])).toContain('revocation of the owner of c1 sent')
  expect(await succeeds([...send, '--dry-run'])).toContain('dry run: already sent')
})

test('[EL8, CLI1] a switchover at a time in the past is refused with the time of both clocks', async () => {
  const token = join(folder, 'ann.token')
  await succeeds([
    'operator',
    'create',
    ...signed(),
    '--role',
    'operator',
    '--name',
    'Ann',
    '--expires',
    '1d',
    '--out',
    token,
  ])
  const refused = await runBaton(['switchover', 'c1', '--at', '2020-01-01T00:00:00Z', '--token', token, ...online()])
  expect(refused).toMatchObject({ status: 65, stdout: '' })
  expect(refused.stderr).toMatch(
    /2020-01-01T00:00:00\.000Z, has passed: the clock of the arbiter says 2.*, and that of the operator 2/,
  )
})

test('[ID13, CLI9] an owner names neither genesis, cluster nor control plane, and only the owner of the file reads the token', async () => {
  const out = join(folder, 'implied.token')
  const env = { BATON_AUTHORITY_URL: authority.url }
  await succeeds(['token', 'create', '--owner-key', 'owners/c1.key.pem', '--out', out], { cwd: files.folder, env })
  expect(statSync(out).mode & 0o777).toBe(0o600)
})

test('[ID1, LE13, ID13] a rotation fails, and a node pages, until the ledger has the new key too', async () => {
  const [old, next, cwd] = [files.owners[0]!.keyFile, join(folder, 'next.json'), dirname(files.nodes[0]!.configFile)]
  await succeeds(['key', 'create', '--out', next])
  const rotate = ['owner', 'rotate-key', ...genesis(), '--owner-key', old, '--new-owner-key', next, '--window', '1h']
  expect((await runBaton([...rotate, '--out', join(folder, 'offline.jws')])).stderr).toContain('give --minter-until')
  rotate.push(...online(), '--out', join(folder, 'changes.jws'))
  const half = await runBaton(rotate)
  expect(half.status).not.toBe(0)
  expect(half.stderr).toMatch(/but the ledger may not.*keep the old key/s)

  const started = Promise.withResolvers<(name: NodeJS.Signals) => void>()
  const ended = runBaton(['run'], { cwd, onStart: started.resolve })
  const signal = await started.promise
  onTestFinished(async () => {
    signal('SIGKILL')
    await ended
  })
  const client = new BatonClient({ ...(await loadContext(files.contextFile)), retryForMs: 60_000 })
  onTestFinished(() => client.close())
  const alerts = async () => (await runBaton(['can-stop', '--look', '--json'], { cwd, env: NO_URL })).stdout
  await expect.poll(alerts, { timeout: 60_000 }).toContain('owner-key-half-replaced')
  // The node's folder gives access, and so does a context whose first address is lost.
  expect((await runBaton(['status'], { cwd, env: NO_URL })).stdout).toMatch(/c1-n1 +x +master/)
  const lost = { ...withContext().env, BATON_URL: `127.0.0.1:${(await freePorts(1))[0]}` }
  expect((await runBaton(['status'], { env: lost })).stdout).toMatch(/c1-n1 +x +master/)

  await succeeds(rotate)
  const mints = async (file: string) => (await client.query(`minter/${(await loadKey(file)).publicKey}`)).value
  expect([await mints(old), await mints(next)]).toMatchObject([{ mints: false }, { mints: true }])
  await expect.poll(alerts).not.toContain('owner-key-half-replaced')
})
