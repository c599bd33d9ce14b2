/** `npm run release` itself: its refusals, its signature, and its bytes. It needs root, to build as another user. */
import {
  chmodSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { sha256Of } from '../../../node-runtime/scripts/components.ts'
import { inlinedInMiniflare } from '../../../node-runtime/scripts/release/inlined.ts'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { attempt, BUILD_MS_MAX, buildRelease, done, RELEASE_SCRIPT, ROOT } from '../../support/release/built.ts'
import { blocksOf, page, sectionOf, shellBlocksOf } from '../../tidy/markdown.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-release-'))
const [first, key] = [join(folder, 'first'), join(folder, 'key')]
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test.each([
  [['--only', 'snap'], {}, '--only has no "snap"'],
  [['--out', ROOT], {}, 'is not an empty folder'],
  [['--key', join(ROOT, 'LICENSE')], {}, 'is not a public key file'],
  [[], { PATH: folder }, /micromamba is missing: .*\ngo is missing: /],
])('[PKG5] the command refuses %j %j before it builds', (options, env, why) => {
  const { status, said } = attempt([process.execPath, RELEASE_SCRIPT, '--dirty', '--out', first, ...options], {
    cwd: ROOT,
    env: { ...process.env, ...env },
  })
  expect([status, readdirSync(folder)]).toEqual([1, []])
  expect(said).toMatch(why)
})

test('[PKG5] one command builds every form for both processors, and the manual checks their signature', {
  timeout: BUILD_MS_MAX,
}, () => {
  done(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key])
  buildRelease(first, '--key', key)
  const forms = ['baton', 'baton-control-plane'].flatMap((name) =>
    Object.entries({ amd64: 'x86_64', arm64: 'aarch64' }).flatMap(([arch, ofRpm]) => [
      `${name}_${VERSION}-1_${arch}.deb`,
      `${name}-${VERSION}-1.${ofRpm}.rpm`,
      ...['tar.gz', 'cdx.json', 'oci.tar', 'oci.cdx.json'].map(
        (ending) => `${name}-${VERSION}-linux-${arch}.${ending}`,
      ),
    ]),
  )
  const java = ['.jar', '-sources.jar', '.pom'].map((ending) => `baton-client-${VERSION}${ending}`)
  const files = [
    ...forms,
    ...java,
    ...['node', 'host', 'client'].flatMap((name) => [
      `baton-${name}-${VERSION}.tgz`,
      `baton-${name}-${VERSION}.cdx.json`,
    ]),
    'UNCHECKED.txt',
  ].sort()
  expect(readdirSync(first).sort()).toEqual(['SHA256SUMS', 'SHA256SUMS.sig', ...files])
  for (const sbom of files.filter((file) => file.endsWith('.cdx.json')))
    expect(readFileSync(join(first, sbom), 'utf8')).toMatch(/"value": "\w{40}(-dirty)?-unchecked"/)

  const arm = join(folder, 'arm')
  mkdirSync(arm)
  done(['tar', '-xf', join(first, `baton-control-plane-${VERSION}-linux-arm64.tar.gz`), '-C', arm])
  const native = done(['find', arm, '-type', 'f', '(', '-name', '*.node', '-o', '-size', '+20M', ')'])
    .trim()
    .split('\n')
  // The field of an ELF file that names the processor.
  expect(native.map((file) => readFileSync(file).readUInt16LE(18))).toEqual([0xb7, 0xb7, 0xb7, 0xb7, 0xb7])

  const typed = [
    'bash',
    '-ec',
    shellBlocksOf(sectionOf(page('docs/network/install.md').text, 'Check the files'))[0]!.text,
  ]
  writeFileSync(join(first, 'signers'), `release ${readFileSync(`${key}.pub`, 'utf8')}`)
  expect(done(typed, { cwd: first }).match(/^\S+(?=: OK$)/gm)).toEqual(files)
  const sums = readFileSync(join(first, 'SHA256SUMS'), 'utf8')
  writeFileSync(join(first, 'SHA256SUMS'), sums.slice(sums.indexOf('\n') + 1))
  expect(attempt(typed, { cwd: first }).said).toContain('incorrect signature')
  writeFileSync(join(first, 'SHA256SUMS'), sums)
})

test('[PKG5] each SBOM has a hash of every component that is no part of another, and that of the Node in its archive', () => {
  const { components, dependencies } = JSON.parse(
    readFileSync(join(first, `baton-control-plane-${VERSION}-linux-arm64.oci.cdx.json`), 'utf8'),
  ) as { components: { name: string; purl: string; hashes?: object[] }[]; dependencies: { dependsOn: string[] }[] }
  const parts = [...dependencies[1]!.dependsOn, ...inlinedInMiniflare().map(({ purl }) => purl)]
  expect(components.filter(({ purl, hashes }) => !hashes && !parts.includes(purl)).map(({ name }) => name)).toEqual([
    'libsodium',
    'node-root-certificates',
    'rust-std',
  ])
  expect(components.find(({ name }) => name === 'node')!.hashes).toEqual([
    { alg: 'SHA-256', content: sha256Of(join(folder, `arm/baton-control-plane-${VERSION}/libexec/node`)) },
  ])
})

test('[PKG5] the manual installs the Java library of a release, and its example compiles and starts with that jar', {
  timeout: BUILD_MS_MAX,
}, () => {
  const { text } = page('docs/ledger/java.md')
  done(['bash', '-ec', shellBlocksOf(sectionOf(text, 'From a release'))[0]!.text], { cwd: first })
  const stem = `baton-client-${VERSION}`
  const installed = join(homedir(), '.m2/repository/baton/baton-client', VERSION)
  for (const file of [`${stem}.jar`, `${stem}-sources.jar`, `${stem}.pom`])
    expect(sha256Of(join(installed, file))).toBe(sha256Of(join(first, file)))
  expect(done(['jar', '--list', '--file', join(first, `${stem}-sources.jar`)])).toContain(
    '\nbaton/client/Signer.java\n',
  )
  const jar = join(first, `${stem}.jar`)
  expect(done(['jar', '--describe-module', '--file', jar])).toContain(`baton.client@${VERSION} automatic`)
  writeFileSync(join(folder, 'Balance.java'), blocksOf(text, 'java')[0]!)
  expect(attempt(['java', '-cp', jar, 'Balance.java'], { cwd: folder }).said).toMatch(
    /NoSuchFileException: genesis\.json[\s\S]*at baton\.client\.Genesis\.read\(Genesis\.java:\d+/,
  )
})

test('[PKG5] the same commit gives the same bytes from another folder, user, umask, time zone and day, without a network', {
  timeout: BUILD_MS_MAX,
}, () => {
  const home = join(folder, 'another user')
  const clone = join(home, 'clone')
  chmodSync(folder, 0o755)
  done(['sh', '-c', 'umask 027; git clone --quiet --no-hardlinks "$0" "$1"', ROOT, clone])
  done(['git', 'apply', '--index', '--allow-empty'], {
    cwd: clone,
    input: done(['git', 'diff', '--binary', 'HEAD'], { cwd: ROOT }),
  })
  mkdirSync(join(home, '.cargo/registry'), { recursive: true })
  mkdirSync(join(home, '.cache'))
  const registry = join(process.env.CARGO_HOME ?? join(homedir(), '.cargo'), 'registry')
  done(['cp', '-r', join(registry, 'index'), join(registry, 'cache'), join(home, '.cargo/registry')])
  done(['chown', '-R', 'nobody:', home])
  const share = (from: string, to: string) => done(['sh', '-c', 'cp -al "$0" "$1" || cp -a "$0" "$1"', from, to])
  share(join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'baton-release'), join(home, '.cache'))
  // npm installs a package inside a workspace when the root has another version of it.
  for (const modules of globSync(['node_modules', '*/node_modules'], { cwd: ROOT }))
    share(join(ROOT, modules), join(clone, dirname(modules)))
  rmSync(join(clone, 'node_modules/.cache'), { recursive: true, force: true })

  const asOther = ['unshare', '--net', 'setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups']
  const later = ['sh', '-c', 'umask 027; exec faketime --exclude-monotonic -f +400d "$@"', 'sh']
  // rustc hangs under libfaketime, and programs in Go ignore it. So only Node has the other day.
  const node = ['node_modules/.bin/node', '--import', 'data:text/javascript,delete process.env.LD_PRELOAD']
  const command = [...asOther, ...later, ...node, RELEASE_SCRIPT, '--quick']
  const where = {
    cwd: clone,
    env: { PATH: process.env.PATH, HOME: home, TZ: 'Pacific/Kiritimati', LANG: 'sv_SE.UTF-8', NO_FAKE_STAT: '1' },
  }
  expect(attempt([...command, '--dirty', '--unchecked'], where)).toMatchObject({
    status: 0,
    said: expect.stringContaining('NOT signed'),
  })
  expect(readFileSync(join(clone, 'dist/release/SHA256SUMS'), 'utf8')).toBe(
    readFileSync(join(first, 'SHA256SUMS'), 'utf8'),
  )

  writeFileSync(join(clone, 'README.md'), 'changed')
  expect(attempt([...command, '--out', 'changed'], where).said).toContain('the checkout differs from its commit')
  writeFileSync(join(clone, 'LICENSE'), 'changed')
  expect(attempt([...command, '--dirty', '--out', 'changed'], where)).toMatchObject({
    status: 1,
    said: expect.stringMatching(/has not passed its checks[\s\S]*: 0 of \d+ passed.*NOT green/),
  })
  expect(existsSync(join(clone, 'changed'))).toBe(false)

  // Results that say that every unit has passed on this tree.
  const listed = `import { FULL } from './test/checks/sections.ts'
    import { unitsOf } from './test/checks/full/status.ts'
    import { Tree } from './test/checks/full/tree.ts'
    const tree = new Tree(process.cwd())
    for (const { name } of unitsOf(FULL)) console.log(JSON.stringify({ unit: name, key: tree.keyOf(name), outcome: 'passed', seconds: 1 }))`
  writeFileSync(
    join(clone, '.ci/results.jsonl'),
    done([...asOther, node[0]!, '--input-type=module', '--eval', listed], where),
  )
  expect(attempt([...command, '--dirty', '--only', 'npm', '--out', 'green'], where)).toMatchObject({
    status: 0,
    said: expect.not.stringContaining('UNCHECKED'),
  })
  expect(existsSync(join(clone, 'green/UNCHECKED.txt'))).toBe(false)
  expect(existsSync(join(clone, 'green/CHECKS.txt'))).toBe(true)
})
