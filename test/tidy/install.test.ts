import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { linkNode, whyInstall, whyUnsupported } from '../../node-runtime/scripts/install-if-needed.mjs'
import manifest from '../../package.json' with { type: 'json' }
import { ROOT } from './source-files.ts'

const LOCK = {
  packages: {
    '': { name: 'x' },
    'node_modules/a': { version: '1.0.0', libc: ['glibc'] },
    'node_modules/for-another-platform': { version: '1.0.0', optional: true },
  },
}
const INSTALLED = { packages: { 'node_modules/a': { version: '1.0.0' } } }

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'baton-install-'))
  write('package-lock.json', LOCK)
})
afterEach(() => rmSync(root, { recursive: true, force: true }))

describe('install-if-needed', () => {
  test('installs into an empty clone', () => {
    expect(whyInstall(root)).toBe('nothing is installed yet')
  })

  test('does nothing when node_modules is what the lockfile says, also if npm 10 has left out `libc`', () => {
    installAs(INSTALLED)
    expect(whyInstall(root)).toBeNull()
  })

  test('installs again after the lockfile changed a version', () => {
    installAs({ packages: { 'node_modules/a': { version: '0.9.0' } } })
    expect(whyInstall(root)).toBe('node_modules/a differs from package-lock.json')
  })

  test('installs again after the lockfile dropped a package', () => {
    installAs({ packages: { ...INSTALLED.packages, 'node_modules/b': { version: '1.0.0' } } })
    expect(whyInstall(root)).toBe('node_modules/b is not in package-lock.json')
  })

  test('installs again when a package has other bytes under the same version', () => {
    installAs({ packages: { 'node_modules/a': { version: '1.0.0', integrity: 'sha512-other' } } })
    expect(whyInstall(root)).toBe('node_modules/a differs from package-lock.json')
  })

  test('installs again when npm has left out the native part of a tool, as it does under Node 18', () => {
    const native = { version: '1.0.0', dev: true, optional: true, os: [process.platform], cpu: [process.arch] }
    write('package-lock.json', {
      packages: { ...LOCK.packages, 'node_modules/musl': { ...native, libc: ['musl'] }, 'node_modules/native': native },
    })
    installAs(INSTALLED)
    expect(whyInstall(root)).toBe('node_modules/native differs from package-lock.json')
  })

  test('prefers the Node of the project, and after a failed download takes the running one if it is new enough', () => {
    const links = (node: string) => linkNode(root, { execPath: process.execPath, versions: { node } })
    const linked = () => realpathSync(join(root, 'node_modules/.bin/node'))
    expect(['24.24.0', '26.9.0', '28.0.0'].map(links)).toEqual([false, false, true])
    expect(linked()).toBe(process.execPath)
    const own = `node_modules/node-${process.platform}-${process.arch}/bin/node`
    write(own, '')
    expect([links('26.0.0'), linked()]).toEqual([true, realpathSync(join(root, own))])
  })

  test.each([
    ['linux', 'arm64', true, undefined],
    ['darwin', 'x64', false, undefined],
    ['win32', 'x64', false, expect.stringContaining('WSL 2')],
    ['linux', 'x64', false, expect.stringContaining('Debian')],
    ['linux', 's390x', true, expect.stringContaining('processors')],
  ])(
    'on %s and %s with glibc: %s, names a system that works unless this one does',
    (platform, arch, hasGlibc, remedy) => {
      expect(whyUnsupported({ platform, arch, hasGlibc })?.[1]).toEqual(remedy)
    },
  )

  test('asks for development packages whatever NODE_ENV is, and says what to do when npm fails', () => {
    cpSync(
      join(ROOT, 'node-runtime/scripts/install-if-needed.mjs'),
      join(root, 'node-runtime/scripts/install-if-needed.mjs'),
    )
    const npm = join(root, 'npm')
    writeFileSync(npm, '#!/bin/sh\necho "npm $*: ENOTFOUND" >&2\nexit 7\n')
    chmodSync(npm, 0o755)
    const run = spawnSync(process.execPath, [join(root, 'node-runtime/scripts/install-if-needed.mjs')], {
      encoding: 'utf8',
      env: { PATH: `${root}:${process.env.PATH}` },
    })
    expect(run.status).toBe(1)
    expect(run.stderr).toContain('--include=dev')
    expect(run.stderr).toContain('`npm ci` failed with exit status 7')
    expect(run.stderr).toContain('what to do:')
  })

  test.each([
    ['20.19.0', { status: 1, stderr: expect.stringContaining('give the same command again') }],
    ['22.0.0', { status: 0, stderr: '' }],
  ])(
    'for the wrangler of Node %s, installs, and asks for the same command again if that is too old',
    (version, first) => {
      const script = 'node-runtime/scripts/install-if-needed.mjs'
      expect(manifest.scripts['prebuild:console']).toBe(`node ${script} --for-wrangler`)
      cpSync(join(ROOT, script), join(root, script))
      const own = `node_modules/node-${process.platform}-${process.arch}/bin`
      const npm = `#!/bin/sh\nmkdir -p ${own}\ntouch ${own}/node\necho '${JSON.stringify(INSTALLED)}' > node_modules/.package-lock.json\n`
      writeFileSync(join(root, 'npm'), npm, { mode: 0o755 })
      const env = { PATH: `${root}:${process.env.PATH}` }
      const asNode = `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})`
      const run = () =>
        spawnSync(process.execPath, [asNode, join(root, script), '--for-wrangler'], { encoding: 'utf8', env })
      expect(run()).toMatchObject(first)
      expect(run()).toMatchObject({ status: 0, stderr: '' })
    },
  )
})

test('a global installation from git advises only the packed file, because npm 12 refuses a git URL', () => {
  const env = { npm_config_global: 'true', _PACOTE_NO_PREPARE_: 'git' }
  const script = join(ROOT, 'node-runtime/scripts/prepare-package.mjs')
  const { status, stderr } = spawnSync(process.execPath, [script], { encoding: 'utf8', env })
  expect([status, stderr]).toEqual([1, expect.stringMatching(/npm install -g \S+\.tgz\n$/)])
})

function write(path: string, content: unknown): void {
  const file = join(root, path)
  mkdirSync(join(file, '..'), { recursive: true })
  writeFileSync(file, JSON.stringify(content))
}

function installAs(content: unknown): void {
  write('node_modules/.package-lock.json', content)
}
