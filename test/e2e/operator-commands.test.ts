/** The commands of owners and operators against a real control plane. No node runs: the commands do not need one. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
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

test('[ID3, ID8, CLI9, CLI11] a join token comes from standard input or a file; the node that has never started is listed and revoked by name', async () => {
  const token = await succeeds(['token', 'create', ...signed(), ...online(), '--uses', '2', '--site', 'x'])
  const file = join(folder, 'c1.token')
  writeFileSync(file, token, { mode: 0o600 })
  const joining = (node: string) => ['--data', join(folder, node), '--node', node, '--host', '127.0.0.1']
  await succeeds(['join', '-', ...joining('c1-n2')], { input: token })
  await succeeds(['join', '--token-file', file, ...joining('c1-n3')])
  const { id } = JSON.parse(await succeeds(['token', 'show', '-', '--json'], { input: token })) as { id: string }

  const list = () => succeeds(['node', 'list', ...genesis(), ...online()])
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

  // As scripts of earlier versions call it: without --yes, and without a terminal.
  await succeeds(revoke('c1-n2'))
  await expect.poll(list, { timeout: 10_000 }).toMatch(/c1-n2 .*revoked[\s\S]*c1-n3 .*never started/)
})

test('[CLI9] `node send --dry-run` says what the signed lines end, and sends nothing', async () => {
  const file = join(folder, 'operator.jws')
  await succeeds(['operator', 'revoke', 'token-1', ...signed(), '--reason', 'a test', '--out', file])
  const send = ['node', 'send', file, ...genesis(), ...online()]
  const dry = await succeeds([...send, '--dry-run'])
  expect(dry).toContain('dry run: the operator token token-1 of c1 can never be used again')
  expect(await succeeds(send)).toContain('revocation of the owner of c1 sent')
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
