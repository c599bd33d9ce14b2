/** What can be in the process of a node, and so beside a validator's key. A ledger node and a validator run the same files. */
import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { NODE_BUNDLES, writeSplitBundles, writeWholeBundles } from '../../../node-runtime/scripts/program-bundles.ts'

/** By purpose, each with its own dependencies. */
const PACKAGES = {
  'command line and configuration': 'commander smol-toml zod',
  'encodings, hashes and signed statements': '@noble/hashes @scure/base cborg jose',
  'API and the session with the control plane': '@hono/node-server hono ws',
  metrics: '@opentelemetry/api bintrees prom-client tdigest',
  log: `@pinojs/redact atomic-sleep on-exit-leak-free pino pino-std-serializers quick-format-unescaped
    safe-stable-stringify sonic-boom thread-stream`,
  'log on a terminal': `colorette dateformat end-of-stream fast-copy fast-safe-stringify once pino-abstract-transport
    pino-pretty pump secure-json-parse split2 wrappy`,
  'a new TLS certificate, also for a renewal while the node runs': `@peculiar/asn1-cms
    @peculiar/asn1-csr @peculiar/asn1-ecc @peculiar/asn1-pfx @peculiar/asn1-pkcs8 @peculiar/asn1-pkcs9 @peculiar/asn1-rsa
    @peculiar/asn1-schema @peculiar/asn1-x509 @peculiar/asn1-x509-attr @peculiar/asn1-x509-post-quantum @peculiar/utils
    @peculiar/x509 asn1js reflect-metadata tslib tsyringe`,
  "a validator: CometBFT's messages, and shares of the key": '@bufbuild/protobuf @noble/curves',
}

/** The optional sodium-native has native code. So it is not bundled, and a node requires it by name. */
const OF_SODIUM = 'bare-addon-resolve bare-host-parser bare-module-resolve bare-semver require-addon sodium-native'

const folder = mkdtempSync(join(tmpdir(), 'baton-bundles-'))
const [whole, split] = await Promise.all([writeWholeBundles(folder), writeSplitBundles(folder)]).finally(() =>
  rmSync(folder, { recursive: true }),
)
const outputs = Object.entries(whole.outputs).filter(([file]) => basename(file) in NODE_BUNDLES)
const sources = outputs.flatMap(([, { inputs }]) => Object.keys(inputs))

test('[PKG8] the bundles of a node have exactly the listed packages, in all its threads', () => {
  expect(packagesOf(sources)).toEqual(Object.values(PACKAGES).join(' ').split(/\s+/).sort())
})

test('[PKG8] sodium-native loads exactly the packages that are listed for it', () => {
  const require = createRequire(import.meta.url)
  require('sodium-native')
  const loaded = new Set([require.cache[require.resolve('sodium-native')]!])
  for (const { children } of loaded) for (const child of children) loaded.add(child)
  expect(packagesOf([...loaded].map(({ filename }) => filename))).toEqual(OF_SODIUM.split(' '))
})

test('[PKG8] a node has no code of the operator tools, the client, the ledger tools or the demo', () => {
  const layers = sources.flatMap((path) => /^node-runtime\/src\/([^/]+)\//.exec(path)?.[1] ?? [])
  expect([...new Set(layers)].sort()).toEqual(['api', 'cli', 'daemon', 'platform', 'setup'])
})

test("[PKG9] only main.js imports another file of the package; the other bundles import only Node's modules", () => {
  const imports = outputs.flatMap(([file, { imports }]) =>
    imports.filter(({ path }) => !isBuiltin(path)).map(({ path }) => `${basename(file)} imports ${path}`),
  )
  expect(imports).toEqual([
    'main.js imports ./run.js',
    'main.js imports ./status.js',
    'main.js imports ./other-commands.js',
  ])
})

test('[PKG9] of the other commands, only the declarations import a file late: that of the group', () => {
  const late = Object.entries(split.outputs).filter(([, { imports }]) =>
    imports.some(({ kind, path }) => kind === 'dynamic-import' && path.endsWith('.js')),
  )
  expect(late.map(([file]) => basename(file))).toEqual(['other-commands.js'])
})

test('[PKG10] a command loads no command of another group, and `baton status` has neither the ledger nor a node', () => {
  const all = { ...whole.outputs, ...split.outputs }
  const loadedBy = (name: string) => {
    const files = new Set(Object.keys(all).filter((file) => basename(file).startsWith(name)))
    for (const file of files)
      for (const { kind, path } of all[file]!.imports) if (kind === 'import-statement' && path in all) files.add(path)
    return [...files].flatMap((file) => Object.keys(all[file]!.inputs)).join('\n')
  }
  expect(loadedBy('commands-chain')).toContain('cli/chain/submit.ts')
  expect(loadedBy('commands-chain')).not.toMatch(/cli\/(create|operate|owner)\/|src\/trial\//)
  expect(loadedBy('status.js')).toContain('cli/inspect/status.ts')
  expect(loadedBy('status.js')).not.toMatch(/core\/(ledger|node)\/|baton-client|commands\.ts/)
})

test('[PKG10] no source imports `{ z }`, which would keep all of zod in the bundles', () => {
  const all = Object.values({ ...whole.outputs, ...split.outputs }).flatMap(({ inputs }) => Object.entries(inputs))
  expect(
    all.filter(([path, { bytesInOutput }]) => path.endsWith('from-json-schema.js') && bytesInOutput > 1_000),
  ).toEqual([])
})

function packagesOf(paths: readonly string[]): string[] {
  return [...new Set(paths.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1] ?? []))].sort()
}
