import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { npmComponent } from '../../../node-runtime/scripts/components.ts'
import { inlinedInMiniflare, inlinedInNode } from '../../../node-runtime/scripts/release/inlined.ts'
import { checkLibc } from '../../../node-runtime/scripts/release/libc.ts'
import { sbom } from '../../../node-runtime/scripts/release/sbom.ts'
import lock from '../../../package-lock.json' with { type: 'json' }

const strings = (...all: string[]) => Buffer.from(`\0${all.join('\0')}\0`)

test('[PKG6] a program that asks for newer libraries than those of RHEL 8 fails the build', () => {
  checkLibc(
    'old',
    strings('GLIBC_2.2.5', 'GLIBC_2.9', 'GLIBC_2.28', 'GLIBCXX_3.4.25', 'CXXABI_1.3.9', 'GLIBC_TUNABLES'),
  )
  for (const version of ['GLIBC_2.29', 'GLIBC_2.100', 'GLIBC_ABI_DT_RELR', 'GLIBCXX_3.4.26', 'CXXABI_1.3.12'])
    expect(() => checkLibc('new', strings('GLIBC_2.17', version))).toThrow(`new asks for ${version},`)
  const sodium = join(import.meta.dirname, '../../../node_modules/sodium-native/prebuilds/linux-x64/sodium-native.node')
  expect(() => checkLibc('libsodium', readFileSync(sodium))).toThrow('GLIBC_2.33')
})

test('[PKG5] a package without a license text fails the build', () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-licence-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: '@a/b', version: '1.0.0', license: 'MIT' }))
  mkdirSync(join(folder, 'copied'))
  writeFileSync(join(folder, 'copied/MIT-LICENSE'), 'of others')
  writeFileSync(join(folder, 'license.js'), 'code')
  expect(() => npmComponent(folder)).toThrow('@a/b has no license file')
  writeFileSync(join(folder, 'LICENSE.md'), 'the text')
  writeFileSync(join(folder, 'NOTICE'), 'a notice')
  expect(npmComponent(folder)).toMatchObject({
    purl: 'pkg:npm/%40a/b@1.0.0',
    text: 'the text\n\na notice\n\n---- copied/MIT-LICENSE ----\n\nof others',
  })
})

test('[PKG5] each package that is bundled in miniflare has a license text, and a new one fails the build', () => {
  expect(inlinedInMiniflare().find(({ name }) => name === '@clack/core')).toMatchObject({
    license: 'MIT',
    text: expect.stringMatching(/Copyright[\s\S]*DEALINGS IN THE\s+SOFTWARE\.$/),
  })
  const folder = mkdtempSync(join(tmpdir(), 'baton-licence-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'dist/src'), { recursive: true })
  expect(() => inlinedInMiniflare(folder)).toThrow('does not say which packages')
  writeFileSync(join(folder, 'dist/src/index.js'), '// ../.pnpm/@a+b@1.0.0_c@2.0.0/node_modules/@a/b/index.js\n')
  expect(() => inlinedInMiniflare(folder)).toThrow('miniflare contains @a/b 1.0.0')
})

test('[PKG5] the SBOM names what is inside Node, and a library without a known license fails the build', () => {
  expect(inlinedInNode().map(({ name }) => name)).toEqual(expect.arrayContaining(['openssl', 'sqlite', 'v8', 'zlib']))
  expect(inlinedInNode({ modules: '137', ngtcp2: '', v8: '13.6.1-node.5' })).toMatchObject([
    { purl: 'pkg:generic/v8@13.6.1-node.5', cpe: 'cpe:2.3:a:google:v8:13.6.1:*:*:*:*:*:*:*' },
  ])
  expect(() => inlinedInNode({ later: '1.0' })).toThrow('Node contains later 1.0')
})

test('[PKG5] the SBOM has the hash of the lockfile for a package', () => {
  const hono = npmComponent(join(import.meta.dirname, '../../../node_modules/hono'))
  const build = { version: '1', commit: 'c', time: 0, level: 1, out: '', work: '' }
  const [{ alg, content }] = JSON.parse(sbom('baton', [hono], build)).components[0].hashes
  expect([alg, `sha512-${Buffer.from(content, 'hex').toString('base64')}`]).toEqual([
    'SHA-512',
    lock.packages['node_modules/hono'].integrity,
  ])
})
