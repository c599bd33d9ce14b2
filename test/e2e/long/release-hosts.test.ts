/**
 * Installs the files of a release by docs/network/install.md, on hosts that have no network, under umask 027. It needs root. BATON_RELEASE names the folder
 * of a release that is built already.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { ARCHITECTURES, imageLibraries, oldestGlibc } from '../../../node-runtime/scripts/release/inputs.ts'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { toolPath } from '../../checks/tools.ts'
import { BUILD_MS_MAX, buildRelease, done } from '../../support/release/built.ts'
import { Machine } from '../../support/release/machine.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const [RUN_NODE, RUN_CONTROL_PLANE, , REMOVE, FROM_NPM, FROM_ARCHIVE, TO_OPT] = shellBlocksOf(
  page('docs/network/install.md').text,
).map(({ text }) => text.trim()) as [string, string, string, string, string, string, string]
const INIT =
  'network init --network trade --out trade --layout custom --clusters c1 --sites x --nodes-per-cluster 1 --preset metro --authority-url http://127.0.0.1:8787'
const OFFLINE = ['unshare', '--net']
/** The variables of a container. The test's own must not help. */
const BARE = { PATH: '/usr/sbin:/usr/bin' }

const folder = mkdtempSync(join(tmpdir(), 'baton-release-'))
const release = process.env.BATON_RELEASE ?? join(folder, 'release')
const file = (pattern: string) => globSync(join(release, pattern))[0]!
const machines: Machine[] = []
const processes: ChildProcess[] = []
/** What an owner hands to the hosts. */
const handedOver = ['nodes/c1-n1', 'control-plane', 'authority/authority.key.json'].map((path) =>
  join(folder, 'trade', path),
)
/** The archive of the control plane, which has all files of both packages. */
const unpacked = join(folder, `baton-control-plane-${VERSION}`)

beforeAll(() => {
  chmodSync(folder, 0o755)
  if (!existsSync(release)) buildRelease(release, '--arch', 'amd64')
  done(['tar', '-xf', file('baton-control-plane-*-amd64.tar.gz')], { cwd: folder })
  done([...OFFLINE, join(unpacked, 'bin/baton'), ...INIT.split(' ')], { cwd: folder, env: BARE })
}, BUILD_MS_MAX)
afterEach(async () => {
  for (const child of processes.splice(0))
    if (child.exitCode === null && child.kill('SIGKILL')) await once(child, 'exit')
  for (const machine of machines.splice(0)) await machine.remove()
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('[PKG6, PKG7] the deb runs a node after three commands, and again after a reboot; its removal leaves the data', async () => {
  const host = await booted(file('baton_*_amd64.deb'), file('baton-control-plane_*_amd64.deb'), ...handedOver)
  expect(host.attempt('command -v node npm').stdout).toBe('')
  expect(host.done('dpkg-deb --field baton_*.deb Depends')).toContain('libatomic1')
  expect(RUN_NODE.split(/\n|&&|;/)).toHaveLength(3)
  const [install, ...rest] = RUN_NODE.split('\n')
  host.done(install!)
  expect(host.attempt('systemctl start baton').said).toContain('Assertion failed')
  host.done(rest.join('\n'))
  await host.until('baton status --json', /"verifier": ?"curve25519-dalek"/)
  expect(host.done('stat -c %U /proc/$(systemctl show -P MainPID baton)')).toBe('baton\n')
  expect(host.done('find /usr/lib/baton -name "*workerd*" -o -name faulty-application.mjs -path "*/dist/*"')).toBe('')
  expect(host.attempt('baton demo --once')).toMatchObject({
    status: 78,
    said: expect.stringContaining('install baton-control-plane'),
  })

  host.done(RUN_CONTROL_PLANE)
  await write(host, 'first')
  await host.reboot()
  await host.until('baton query record first', /kept/)
  await write(host, 'second')

  const pid = host.done('systemctl show -P MainPID baton')
  expect(host.done('dpkg --install baton_*.deb')).toContain('the earlier version still runs')
  expect(host.done('systemctl show -P MainPID baton')).toBe(pid)
  await expectOnlyMainSignalled(host)
  await expectRemovalKeeps(host, 'second')
})

test('[PKG7] a node that npm has installed goes on under the deb, with its data', async () => {
  const npm = dirname(dirname(realpathSync(done(['sh', '-c', 'command -v npm']).trim())))
  const host = await booted(file('baton_*_amd64.deb'), file('baton-node-*.tgz'), process.execPath, npm, unpacked)
  host.done(`chmod -R a+rX . && mv node /usr/local/bin/ && ln -s /srv/work/npm/bin/npm-cli.js /usr/local/bin/npm
    (umask 022 && npm install -g --offline ./baton-node-*.tgz)
    baton ${INIT}
    systemd-run --same-dir ${basename(unpacked)}/bin/baton control-plane run trade/control-plane --authority-key trade/authority/authority.key.json
    mkdir -m 755 /var/lib/baton && cp -r trade/nodes/c1-n1 /var/lib/baton/
    sed -n 's/^#   //p' /var/lib/baton/c1-n1/baton.service | bash -e`)
  await write(host, 'old')
  const pid = host.done('systemctl show -P MainPID baton')

  host.done(FROM_NPM)
  expect(host.done('systemctl show -P MainPID baton')).not.toBe(pid)
  await host.until('baton status --json', new RegExp(`"version": ?"${VERSION}"`))
  expect(host.done('systemctl show -P FragmentPath -P UnitFileState baton')).toMatch(
    /\/lib\/systemd\/system\/baton\.service\nenabled\n/,
  )
  await host.until('baton query record old', /kept/)
  await write(host, 'new')
})

test('[PKG6, PKG7] the rpm installs with its user and unit, and its removal leaves only the data', () => {
  const { root } = machine()
  const packages = [file('baton-[0-9]*.x86_64.rpm'), file('baton-control-plane-*.x86_64.rpm')]
  // The libraries of this root are not in the database of rpm.
  const rpm = (...args: string[]) =>
    done([...OFFLINE, 'sh', '-c', 'umask 027; exec rpm "$@"', 'sh', '--root', root, '--nodeps', ...args])
  expect(done(['rpm', '-qp', '--requires', ...packages])).toMatch(
    new RegExp(`libc\\.so\\.6\\(GLIBC_2\\.28\\)[\\s\\S]*baton = ${VERSION}-1`),
  )
  expect(done(['rpm', '-qp', '--requires', packages[0]!])).toContain('libatomic.so.1()(64bit)')
  rpm('--install', ...packages)
  rpm('--verify', 'baton', 'baton-control-plane')
  for (const user of ['baton', 'baton-control-plane']) {
    expect(done([...OFFLINE, 'chroot', `--userspec=${user}`, root, 'baton', '--version'], { env: BARE })).toBe(
      `${VERSION}\n`,
    )
    done(['chroot', root, 'systemctl', 'enable', user])
  }
  expect(done(['find', join(root, 'usr/lib/baton'), '!', '-perm', '-o=r'])).toBe('')
  const left = () => done(['chroot', root, 'find', '/usr', '/etc/systemd', '-name', 'baton*'])
  rpm('--reinstall', ...packages)
  expect(left()).toContain('multi-user.target.wants/baton.service')
  writeFileSync(join(root, 'var/lib/baton/data'), '')
  rpm('--erase', 'baton', 'baton-control-plane')
  expect([left(), readdirSync(join(root, 'var/lib/baton'))]).toEqual(['', ['data']])
})

test('[PKG6] the archive runs a node as any user, and the npm package installs at once without a network', async () => {
  const npm = dirname(dirname(realpathSync(done(['sh', '-c', 'command -v npm']).trim())))
  const host = await booted(
    file('baton-[0-9]*-amd64.tar.gz'),
    file('baton-node-*.tgz'),
    handedOver[0]!,
    process.execPath,
    npm,
  )
  writeFileSync(join(host.work, 'typed.sh'), FROM_ARCHIVE)
  host.done('chown -R nobody . && systemd-run --same-dir --uid=nobody --property=UMask=027 bash -e typed.sh')
  host.done(TO_OPT)
  await host.until(
    'setpriv --reuid=nobody --regid=nogroup --clear-groups baton status --json',
    /"verifier": ?"curve25519-dalek"/,
  )
  host.done('rm /usr/local/bin/baton')

  const typed = shellBlocksOf(page('docs/network/nodes.md').text)[0]!.text.split('\n').slice(0, 2).join('\n')
  host.done(`mv node /usr/local/bin/ && ln -s /srv/work/npm/bin/npm-cli.js /usr/local/bin/npm
    timeout 20 bash -e <<'END'\n${typed}\nEND`)
  expect(host.done('setpriv --reuid=nobody baton config check c1-n1/baton.toml')).toContain(
    'curve25519-dalek; no libsodium, because the optional package sodium-native is not installed',
  )
})

test('[PKG6] with glibc 2.28, the verifier and koffi load, and the check says why libsodium does not', () => {
  const [sysroot, libraries] = [oldestGlibc(ARCHITECTURES.amd64), imageLibraries(ARCHITECTURES.amd64)]
  const mounts = Object.entries({
    '/lib64': join(sysroot, 'lib64'),
    '/gcc': join(libraries, 'lib'),
    '/baton': unpacked,
    '/node': handedOver[0]!,
  })
  const sandbox = ['bwrap', '--unshare-net', '--dev', '/dev', '--proc', '/proc', '--setenv', 'LD_LIBRARY_PATH', '/gcc']
  const check = ['/baton/libexec/node', '/baton/dist/baton.js', 'config', 'check', '/node/baton.toml']
  const inSandbox = (command: readonly string[]) =>
    done([...sandbox, ...mounts.flatMap(([to, from]) => ['--ro-bind', from, to]), ...command], { env: BARE })
  expect(inSandbox(check)).toMatch(/verifier +curve25519-dalek; no libsodium, because .*GLIBC_2\.33' not found/)
  const confinement = JSON.stringify({ hidden: ['/node'], home: '/gcc', sockets: '/gcc', temporary: '/gcc' })
  expect(inSandbox([check[0]!, '/baton/dist/confine-process.js', confinement, check[0]!, '--version'])).toMatch(/^v26/)
})

test('[PKG6] the images run a control plane and a node as process 1, without root, shell or a writable root', async () => {
  const host = await booted(unpacked)
  host.done(`ln -s /srv/work/${basename(unpacked)}/bin/baton /usr/local/bin/`)
  const volume = join(folder, 'volume')
  done(['cp', '-r', join(folder, 'trade'), volume])
  done(['chown', '-R', '10001:10001', volume])
  const commands = {
    'baton-control-plane': 'control-plane run control-plane --authority-key authority/authority.key.json',
    baton: 'run --config nodes/c1-n1/baton.toml',
  }
  for (const [name, command] of Object.entries(commands)) {
    const [layout, bundle] = [join(folder, `${name}-layout`), join(folder, `${name}-bundle`)]
    mkdirSync(layout)
    done(['tar', '-xf', file(`${name}-[0-9]*-amd64.oci.tar`), '-C', layout])
    done(['umoci', 'unpack', '--image', `${layout}:${VERSION}`, bundle])
    chmodSync(bundle, 0o755)
    const root = join(bundle, 'rootfs')
    const { user, args, env, cwd } = JSON.parse(readFileSync(join(bundle, 'config.json'), 'utf8')).process
    expect({
      user,
      args,
      programs: readdirSync(join(root, 'usr/bin')),
      bin: existsSync(join(root, 'bin')),
    }).toMatchObject({
      user: { uid: 10_001, gid: 10_001 },
      args: ['baton'],
      programs: ['baton'],
      bin: false,
    })
    const asUser = ['setpriv', `--reuid=${user.uid}`, `--regid=${user.gid}`, '--clear-groups']
    const mounts = ['--ro-bind', root, '/', '--proc', '/proc', '--dev', '/dev', '--bind', volume, cwd, '--chdir', cwd]
    const temporary = name === 'baton' ? [] : ['--tmpfs', '/tmp']
    const variables = (env as string[]).flatMap((variable) => ['--setenv', ...variable.split('=')])
    const sandbox = [
      'bwrap',
      '--unshare-pid',
      '--as-pid-1',
      '--die-with-parent',
      '--clearenv',
      ...mounts,
      ...temporary,
      ...variables,
    ]
    const [program, ...words] = [...host.inNetwork, ...asUser, ...sandbox, ...args, ...command.split(' ')]
    processes.push(spawn(program, words, { cwd: '/', stdio: ['ignore', 'ignore', 'inherit'] }))
  }
  await write(host, 'contained')
  for (const container of processes.toReversed()) {
    process.kill(Number(done(['pgrep', '--parent', String(container.pid)])), 'SIGTERM')
    expect(await once(container, 'exit')).toEqual([0, null])
  }
})

test('[PKG5] a scanner finds every bundled package in the SBOM and in the image, and each has a license text', () => {
  // From the shipped files: the bundler leaves the path of each source in a comment, except in the console.
  const bundledIn = (pattern: string) =>
    globSync(join(unpacked, pattern)).flatMap((bundle) =>
      [...readFileSync(bundle, 'utf8').matchAll(/^ *\/\/ (?:\S*\/)?node_modules\/((?:@[^/]+\/)?[^/]+)\//gm)].map(
        ([, name]) => name!,
      ),
    )
  const [bundled, inlined] = [bundledIn('dist/*.js'), bundledIn('node_modules/miniflare/dist/**/*.js')]
  const copied = globSync(['node_modules/*/package.json', 'node_modules/@*/*/package.json'], { cwd: unpacked }).map(
    (path) => dirname(path).slice('node_modules/'.length),
  )
  const ofNpm = [...new Set([...bundled, ...inlined, 'preact', '@preact/signals', ...copied])]
  expect(ofNpm).toEqual(
    expect.arrayContaining(['undici', 'ws', 'jose', '@hono/zod-openapi', 'miniflare', 'capnp-es', 'sodium-native']),
  )
  expect(ofNpm).not.toContain('sharp')
  const all = [...ofNpm, 'node', 'curve25519-dalek', 'sha2', 'libsodium']
  const lacking = (wanted: readonly string[], source: string) => {
    const env = { ...BARE, HOME: folder, SYFT_CHECK_FOR_APP_UPDATE: 'false' }
    const { artifacts } = JSON.parse(
      done([...OFFLINE, toolPath('syft'), ...source.split(' '), '--output', 'syft-json'], { env }),
    )
    const found = (artifacts as Record<string, string>[])
      .filter(({ version, purl }) => version && purl)
      .map(({ name }) => name)
    return wanted.filter((name) => !found.includes(name))
  }
  expect(lacking(all, `convert ${file('baton-control-plane-*-amd64.cdx.json')}`)).toEqual([])
  expect(
    lacking([...all, 'glibc', 'node-root-certificates'], `convert ${file('baton-control-plane-*-amd64.oci.cdx.json')}`),
  ).toEqual([])
  expect(lacking(['openssl', 'sqlite', 'v8', 'zlib'], `convert ${file('baton-[0-9]*-amd64.cdx.json')}`)).toEqual([])
  expect(lacking(bundled, `convert ${file('baton-node-*.cdx.json')}`)).toEqual([])
  expect(lacking([...bundled, 'node'], `scan oci-archive:${file('baton-[0-9]*-amd64.oci.tar')}`)).toEqual([])
  expect(lacking(inlined, `scan oci-archive:${file('baton-control-plane-*-amd64.oci.tar')}`)).toEqual([])

  const sections = globSync(join(unpacked, 'legal/*.txt')).flatMap((path) =>
    readFileSync(path, 'utf8').split(/^==== (?=\S+ \S+ \(.*\) ====$)/m),
  )
  const textOf = (name: string) => sections.find((section) => section.startsWith(`${name} `)) ?? ''
  expect(
    all.filter(
      (name) => !/permission|redistribution|licensed under|apache license|public domain|CC0/i.test(textOf(name)),
    ),
  ).toEqual([])
  expect(textOf('@bufbuild/protobuf')).toContain('Copyright 2008 Google Inc.')
  expect(textOf('undici')).toContain('---- lib/web/fetch/LICENSE ----')
})

/** A child stands for a validator's daemon, which must outlive the handover. With the default of systemd, it notes a signal. */
async function expectOnlyMainSignalled(host: Machine): Promise<void> {
  const dropIns = join(host.root, 'etc/systemd/system/baton.service.d')
  const child = `ExecStartPost=/bin/sh -c '(trap ": > /var/lib/baton/signalled; exit" TERM; sleep 600 & wait) &'`
  mkdirSync(dropIns)
  const signalled: boolean[] = []
  for (const setting of ['', 'KillMode=control-group']) {
    writeFileSync(join(dropIns, 'child.conf'), `[Service]\n${child}\n${setting}\n`)
    host.done('systemctl daemon-reload && systemctl restart baton')
    await host.until('systemd-cgls --unit baton.service', /\d sleep 600/)
    host.done('systemctl stop baton')
    signalled.push(host.attempt('rm /var/lib/baton/signalled').status === 0)
  }
  expect(signalled).toEqual([false, true])
  rmSync(dropIns, { recursive: true })
  host.done('systemctl daemon-reload && systemctl start baton')
}

async function expectRemovalKeeps(host: Machine, key: string): Promise<void> {
  host.done(`${REMOVE}\napt purge -y 'baton*'`)
  expect(host.attempt('systemctl is-active baton baton-control-plane').stdout).toBe('inactive\ninactive\n')
  expect(host.done('find /usr /etc/systemd -name "baton*"; ls /var/lib/baton')).toBe('c1-n1\n')
  host.done(`${RUN_CONTROL_PLANE.split('\n')[0]}\nsystemctl start baton baton-control-plane`)
  await host.until(`baton query record ${key}`, /kept/)
}

function machine(...files: string[]): Machine {
  machines.push(new Machine([file('SHA256SUMS'), ...files]))
  return machines.at(-1)!
}

async function booted(...files: string[]): Promise<Machine> {
  const host = machine(...files)
  await host.boot()
  return host
}

async function write(host: Machine, key: string): Promise<void> {
  await host.until('baton status', /c1-n1 +x +master/)
  host.done(
    `baton key create --out ${key}.json\necho '{"put":{"key":"${key}","value":"kept"}}' | baton submit - --key ${key}.json`,
  )
  await host.until(`baton query record ${key}`, /kept/)
}
