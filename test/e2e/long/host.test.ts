/** A node and a control plane on a host whose logs, signals and files give trouble. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, mkdirSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { connect } from 'node:tls'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { expect, onTestFinished, test } from 'vitest'
import { addressesOfPorts } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { EXIT_WITH_PARENT } from '../../../node-runtime/src/platform/program/exit-with-parent.ts'
import { IGNORED_SIGNALS } from '../../../node-runtime/src/platform/program/signals.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { type Issued, makeAuthority } from '../../support/connections/x509.ts'
import { baton } from '../../support/e2e/command.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'

const WAIT_MS = 60_000

/** The files of a network of one node. */
async function makeHost() {
  const folder = temporaryFolder()
  const [port, ...ports] = await freePorts(3)
  const files = await createNetwork({
    network: 'e2e',
    out: join(folder, 'net'),
    clusters: [{ cluster: 'c1', nodes: [{ node: 'c1-n1', site: 'x', priority: 1 }] }],
    addressOf: addressesOfPorts(ports),
    authorityUrl: `http://127.0.0.1:${port}`,
  })
  const node = files.nodes[0]!
  mkdirSync(join(files.folder, 'control-plane'))
  writeFileSync(join(files.folder, 'control-plane/genesis.json'), JSON.stringify(files.genesis))
  const key = ['--authority-key', files.authorityKeyFile]
  const controlPlane = [
    'control-plane',
    'run',
    join(files.folder, 'control-plane'),
    ...key,
    '--listen',
    `127.0.0.1:${port}`,
  ]
  const owner = ['--genesis', join(files.folder, 'genesis.json'), '--owner-key', files.owners[0]!.keyFile]
  const edit = (from: string, to: string) =>
    writeFileSync(node.configFile, readFileSync(node.configFile, 'utf8').replace(from, to))
  return { folder, files, node, port: port!, run: ['run', '--config', node.configFile], controlPlane, owner, edit }
}

interface Started {
  readonly child: ChildProcess
  readonly lines: readonly string[]
  readonly ended: Promise<unknown[]>
  logged(text: string): Promise<string>
}

/** Starts `baton` in a process group of its own. @param output for both streams; default: `lines` */
function start(
  words: readonly string[],
  { output, wrap = [] }: { output?: number; wrap?: readonly string[] } = {},
): Started {
  const [program, ...args] = [...wrap, process.execPath, '--inspect-port=127.0.0.1:0', batonScript(), ...words]
  const env = { ...process.env, [EXIT_WITH_PARENT]: '1' }
  const child = spawn(program!, args, { stdio: ['pipe', output ?? 'pipe', output ?? 'pipe'], detached: true, env })
  const lines: string[] = []
  for (const input of [child.stdout, child.stderr]) {
    if (input !== null) createInterface({ input }).on('line', (line) => lines.push(line))
  }
  const ended = once(child, 'close')
  const runs = () => child.exitCode === null && child.signalCode === null
  onTestFinished(async () => {
    if (runs()) process.kill(-child.pid!, 'SIGKILL')
    await ended
  })
  const logged = (text: string) =>
    waitFor(text, WAIT_MS, () => {
      const found = lines.find((line) => line.includes(text))
      if (found === undefined && !runs()) throw new Error(`it has ended without ${text}:\n${lines.join('\n')}`)
      return found
    })
  return { child, lines, ended, logged }
}

async function stop({ child, ended }: Started, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  child.kill(signal)
  expect(await ended).toEqual([0, null])
}

function answer(url: string): Promise<string> {
  const ask = async () => (await fetch(url, { signal: AbortSignal.timeout(WAIT_MS) })).text()
  return waitFor(url, WAIT_MS, () => ask().catch(() => undefined))
}

function dropped(api: string, output: string): Promise<true> {
  const counted = new RegExp(`^baton_output_dropped_lines_total{output="${output}"} [1-9]`, 'm')
  return waitFor('dropped lines', WAIT_MS, async () => counted.test(await answer(`http://${api}/metrics`)))
}

test('[HO1, HO3] with the log on a full disk and no pid file, node and control plane start, count the lines, and stop', async () => {
  const { files, node, port, run, controlPlane } = await makeHost()
  mkdirSync(join(files.folder, 'control-plane/data/workerd.pid'), { recursive: true })
  const output = openSync('/dev/full', 'w')
  const both = [start(controlPlane, { output }), start(run, { output })]
  await answer(`http://127.0.0.1:${port}/healthz`)
  await dropped(node.apiAddress, 'stdout')
  for (const each of both) await stop(each)
})

test('[HO1, HO3] what an application prints into a pipe that nobody reads holds up neither the node nor its stop, and the loss is told', async () => {
  const { folder, node, run, edit } = await makeHost()
  const talk = "setInterval(() => console.error('x'.repeat(999).concat('\\n').repeat(100)), 10).unref()"
  writeFileSync(
    join(folder, 'talks.mjs'),
    `${talk}\nexport default { interface: 1, create: ({ builtIn }) => builtIn() }`,
  )
  edit('\n[', `\napplication = "${join(folder, 'talks.mjs')}"\n[`)
  const pipe = join(folder, 'pipe')
  execFileSync('mkfifo', [pipe])
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK)
  const output = openSync(pipe, 'w')
  const unread = start(run, { output })
  await dropped(node.apiAddress, 'stderr')
  await stop(unread)

  const read = start(run, { output })
  await dropped(node.apiAddress, 'stderr')
  const cat = spawn('cat', [pipe], { stdio: ['ignore', 'pipe', 'ignore'] })
  onTestFinished(() => void cat.kill())
  for await (const line of createInterface({ input: cat.stdout })) if (line.includes('"event":"lines-dropped"')) break
  cat.kill()
  closeSync(reader)
  await stop(read)
})

test('[HO2] no signal for the process group ends a node, a control plane or its workerd, or opens a debugger; SIGQUIT stops cleanly', async () => {
  const { node, port, run, controlPlane } = await makeHost()
  const both = [start(controlPlane), start(run)] as const
  await Promise.all([both[0].logged('"listening"'), both[1].logged('"started"')])
  for (const { child, logged } of both) {
    for (const signal of ['SIGUSR1', 'SIGUSR2', 'SIGHUP'] as const) process.kill(-child.pid!, signal)
    for (const signal of [...IGNORED_SIGNALS, 'SIGPIPE', 'SIGXFSZ'] as const) child.kill(signal)
    for (const signal of [...IGNORED_SIGNALS, 'SIGHUP']) await logged(signal)
  }
  expect(await answer(`http://127.0.0.1:${port}/healthz`)).toContain('"network":"e2e"')
  expect(await answer(`http://${node.apiAddress}/v1/status`)).toContain('c1-n1')
  for (const each of both) {
    await stop(each, 'SIGQUIT')
    expect(each.lines.join('\n')).not.toContain('Debugger')
  }
})

test('[HO3] a stop does not wait for a start that hangs', async () => {
  const { folder, run, edit } = await makeHost()
  writeFileSync(
    join(folder, 'hangs.mjs'),
    "console.log('loading')\nawait new Promise(() => setInterval(() => {}, 1000))",
  )
  edit('\n[', `\napplication = "${join(folder, 'hangs.mjs')}"\n[`)
  const hanging = start(run)
  await hanging.logged('loading')
  await stop(hanging)
})

test('[HO4, API13] node and control plane keep their certificate when the next one is cut off, as `config check` refuses it, and take a good one', async () => {
  const { folder, node, port, run, controlPlane, edit } = await makeHost()
  const authority = await makeAuthority('ours')
  const [certificate, key] = [join(folder, 'tls.crt'), join(folder, 'tls.key')]
  const publish = (issued: Issued, chain: string) => {
    writeFileSync(certificate, `${issued.certificate}\n${chain}`)
    writeFileSync(key, issued.key, { mode: 0o600 })
  }
  const shownAt = async (at: number) => {
    const socket = connect({ host: '127.0.0.1', port: at, ca: authority.ca })
    await once(socket, 'secureConnect')
    const { subject } = socket.getPeerX509Certificate()!
    socket.destroy()
    return subject
  }
  const shown = () => Promise.all([port, Number(node.apiAddress.split(':')[1])].map(shownAt))
  publish(await authority.issue('first'), authority.ca)
  edit('names = []', `names = []\ncertificate = "${certificate}"\nkey = "${key}"`)
  const both = [start([...controlPlane, '--certificate', certificate, '--certificate-key', key]), start(run)] as const
  await Promise.all([both[0].logged('"listening"'), both[1].logged('"started"')])

  publish(await authority.issue('second'), authority.ca.slice(0, 300))
  for (const { logged } of both) await logged('api-files-refused')
  expect(await shown()).toEqual(['CN=first', 'CN=first'])
  expect(await baton('config', 'check', node.configFile)).toMatchObject({
    status: 78,
    errors: expect.stringContaining('cut off'),
  })

  publish(await authority.issue('third'), authority.ca)
  for (const { child } of both) child.kill('SIGHUP')
  for (const { logged } of both) await logged('api-files-read')
  expect(await shown()).toEqual(['CN=third', 'CN=third'])
})

test('[HO4] `config check` refuses the key and the application that a start refuses, and writes nothing', async () => {
  const { folder, node, edit } = await makeHost()
  expect(await baton('config', 'check', node.configFile)).toMatchObject({ status: 0 })
  expect(readdirSync(node.dataFolder)).toEqual(['first-start'])
  writeFileSync(join(folder, 'wrong.mjs'), 'setInterval(() => {}, 1000)')
  edit('\n[', `\napplication = "${join(folder, 'wrong.mjs')}"\n[`)
  expect(await baton('config', 'check', node.configFile)).toMatchObject({
    status: 78,
    errors: expect.stringContaining('APPLICATION_INVALID'),
  })
  rmSync(node.keyFile)
  await baton('key', 'create', '--out', node.keyFile)
  expect((await baton('config', 'check', node.configFile)).errors).toContain('it is for another key')
})

test('[HO5] a node renews its certificate into its data folder only, starts with that one, and gets another when the folder was emptied', async () => {
  const { folder, node, run, controlPlane, owner } = await makeHost()
  await start(controlPlane).logged('"listening"')
  const next = join(folder, 'next.jws')
  await baton(
    'node',
    'certify',
    '--certificate',
    node.certificateFile,
    '--out',
    next,
    ...owner,
    '--valid-for',
    '45s',
    '--renew-for',
    '1d',
  )
  expect(await baton('key', 'install', '--config', node.configFile, '--certificate', next)).toMatchObject({ status: 0 })
  const configured = () => filesIn(dirname(node.configFile))
  const before = configured()
  const first = start(run)
  await first.logged('certificate-renewed')
  const signed = peekCertificate(readFileSync(next, 'utf8').trim())
  await waitFor('the end of the first certificate', WAIT_MS, () => signed.ok && signed.value.expiresAt < Date.now())
  await stop(first)
  for (const empty of [() => {}, () => rmSync(node.dataFolder, { recursive: true })]) {
    empty()
    const again = start(run)
    await again.logged('"started"')
    await stop(again)
  }
  expect(configured()).toEqual(before)
}, 180_000)

test('[HO5] with a read-only configuration, a rotated key lies in the data folder, until the configured files are later (needs root)', async () => {
  const { folder, node, run, owner, edit } = await makeHost()
  const data = join(folder, 'volume')
  edit('data = "data"', `data = "${data}"`)
  const mount = 'mount --bind "$0" "$0" && mount -o remount,bind,ro "$0" && exec "$@"'
  const wrap = ['unshare', '-m', 'sh', '-c', mount, dirname(node.configFile)]
  const readOnly = async (...words: string[]) => {
    const { ended, lines } = start(words, { wrap })
    expect(await ended, lines.join('\n')).toEqual([0, null])
    return lines.join('\n')
  }
  const certify = (out: string, ...more: string[]) =>
    baton('node', 'certify', '--certificate', node.certificateFile, '--out', join(folder, out), ...owner, ...more)
  const { publicKey } = JSON.parse(await readOnly('key', 'rotate', '--config', node.configFile, '--json'))
  await certify('next.jws', `--key=${publicKey}`)
  await readOnly('key', 'install', '--config', node.configFile, '--certificate', join(folder, 'next.jws'))
  expect(await readOnly('config', 'check', node.configFile)).toContain(join(data, 'node.certificate.jws'))
  const rotated = start(run, { wrap })
  await rotated.logged('"started"')
  await stop(rotated)

  await certify('later.jws')
  writeFileSync(node.certificateFile, readFileSync(join(folder, 'later.jws')))
  expect(await readOnly('config', 'check', node.configFile)).toContain(node.certificateFile)
})

function filesIn(folder: string): readonly string[] {
  const files = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile())
  return files.map(({ name }) => `${name}: ${readFileSync(join(folder, name), 'utf8')}`)
}
