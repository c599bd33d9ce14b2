/** curve25519-dalek as a node loads it: its build, its limits and its ways to fail. `test/verifier/main.ts` compares its answers with those of others. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { PublicKey } from '@baton/shared/base/ids'
import { ed25519 } from '@noble/curves/ed25519.js'
import { afterAll, describe, expect, test } from 'vitest'
import { buildVerifier } from '../../../node-runtime/scripts/build-verifier.ts'
import {
  agreesWithOpenssl,
  chooseLibrary,
  type Library,
  packed,
  type Signed,
} from '../../../node-runtime/src/daemon/chain/verifier/libraries.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { bytesOf, SIGNATURE_VECTORS } from '../../support/samples/ed25519-cases.ts'
import { ROOT } from '../../tidy/source-files.ts'
import { Cases, L, littleEndian } from '../../verifier/cases.ts'
import { compare } from '../../verifier/compare.ts'
import { freshDalek } from '../../verifier/libraries.ts'

/** As in `busy_keys.rs`. */
const SIGNATURES_FOR_TABLE = 48
const TABLES_MAX = 128

const folder = mkdtempSync(join(tmpdir(), 'baton-verifier-test-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const cases = new Cases(1)

/** Of a new key. */
function validSignature(): Signed {
  const { keyBytes, message, signature } = cases.sign(cases.point(), cases.point(), true, 20)
  return { key: { bytes: keyBytes }, message, signature }
}

const spoiled = (one: Signed): Signed => ({ ...one, message: Uint8Array.of(...one.message, 0) })
const repeated = (one: Signed, count = SIGNATURES_FOR_TABLE): Signed[] => Array(count).fill(one)

describe('the accepted signatures', () => {
  test('[ID6] are the valid ones of the golden signatures, before and after their keys have tables', () => {
    const { library, module } = freshDalek(folder)
    const verifier = ed25519Verifier(library)
    for (let round = 0; round <= SIGNATURES_FOR_TABLE; round++) {
      for (const { name, key, message, signature, valid } of SIGNATURE_VECTORS) {
        const signed = { message: bytesOf(message), signature: bytesOf(signature) }
        expect(verifier.verify({ key: toBase64Url(bytesOf(key)) as PublicKey, ...signed }), name).toBe(valid)
      }
    }
    expect(SIGNATURE_VECTORS.filter(({ key, valid }) => valid && !module.hasTable(bytesOf(key)))).toEqual([])
  })

  test('[ID6] include those whose S has the extreme digits, and no S from L on', () => {
    const { library, module } = freshDalek(folder)
    // Only under the neutral key can a test choose S. A node refuses that key before the library sees it.
    const key = { bytes: ed25519.Point.ZERO.toBytes() }
    const withS = (s: bigint): Signed => {
      const r = ed25519.Point.BASE.multiplyUnsafe(s % L).toBytes()
      return { key, message: new Uint8Array(), signature: Uint8Array.of(...r, ...littleEndian(s)) }
    }
    const digits = ['01', '7f', '80', '81', 'ff'].map((byte) => BigInt(`0x0f${byte.repeat(31)}`))
    const scalars = [...digits, 0n, 1n << 252n, L - 1n, L, L + 1n]
    for (const hasTable of [false, true]) {
      expect(module.hasTable(key.bytes)).toBe(hasTable)
      expect(library.verifyAll(scalars.map(withS))).toEqual(scalars.map((s) => s < L))
      library.verifyAll(repeated(withS(1n)))
    }
  })

  test('[ID6] differ from those of a check with the cofactor, which the comparison and the check at the start find', async () => {
    const verifyAll: Library['verifyAll'] = (all) =>
      all.map(({ signature, message, key }) => ed25519.verify(signature, message, key.bytes))
    const { verify } = ed25519Verifier({ name: 'libsodium', path: 'unused', verifyAll })
    const differences = await compare(
      { cofactored: [{ verify, verifyAll: async (all) => all.map(verify) }] },
      { seed: 1, count: 300 },
    )
    expect(new Set(differences.map(({ kind }) => kind))).toEqual(
      new Set(['A', 'R', 'both'].map((where) => `mixed order in ${where}, valid only with the cofactor`)),
    )
    expect(agreesWithOpenssl(verifyAll)).toBe(false)
  })
})

describe('[ID6] a table', () => {
  test('is earned only by valid signatures', () => {
    const { library, module } = freshDalek(folder)
    const one = validSignature()
    library.verifyAll([...repeated(spoiled(one), 200), ...repeated(one, SIGNATURES_FOR_TABLE - 1)])
    expect(module.hasTable(one.key.bytes)).toBe(false)
    library.verifyAll([one])
    expect(module.hasTable(one.key.bytes)).toBe(true)
  })

  test('is built for one key in each batch', () => {
    const { library, module } = freshDalek(folder)
    const all = [validSignature(), validSignature(), validSignature()]
    const tables = () => all.filter(({ key }) => module.hasTable(key.bytes)).length
    library.verifyAll(all.flatMap((one) => repeated(one)))
    expect(tables()).toBe(1)
    library.verifyAll(all)
    expect(tables()).toBe(2)
  })

  test('gives way when its key has been idle longest, and must be earned again', () => {
    const { library, module } = freshDalek(folder)
    const [busy, idle] = [validSignature(), validSignature()]
    for (const one of [busy, idle]) library.verifyAll(repeated(one))
    const others = Array.from({ length: TABLES_MAX - 1 }, validSignature)
    for (const one of others) library.verifyAll([busy, spoiled(idle), ...repeated(one)])
    library.verifyAll(repeated(idle, SIGNATURES_FOR_TABLE - 1))
    expect([busy, idle, ...others].filter(({ key }) => !module.hasTable(key.bytes))).toEqual([idle])
  })

  test('is shared by all threads, which stay right and within one limit while they evict those of the others', async () => {
    const { library, module } = freshDalek(folder)
    const all = Array.from({ length: 2 * TABLES_MAX }, validSignature)
    const batches = all.map((one) => packed([spoiled(one), ...repeated(one, SIGNATURES_FOR_TABLE / 2)]))
    const script = `
      const { parentPort, workerData: { path, batches } } = require('node:worker_threads')
      const { verifyAll } = require(path)
      parentPort.postMessage(new Set(batches.flatMap((batch) => [1, 2, 3].map(() => verifyAll(batch).join('')))))`
    const answers = [batches, batches, batches.toReversed()].map((inOrder) =>
      once(new Worker(script, { eval: true, workerData: { path: library.path, batches: inOrder } }), 'message'),
    )
    const right = new Set([`0${'1'.repeat(SIGNATURES_FOR_TABLE / 2)}`])
    expect((await Promise.all(answers)).flat()).toEqual([right, right, right])
    expect(all.filter(({ key }) => module.hasTable(key.bytes))).toHaveLength(TABLES_MAX)
  })
})

test('wrong input and a panic become exceptions, and the library goes on', () => {
  const { library, module } = freshDalek(folder)
  const one = validSignature()
  for (const wrong of [undefined, 'text', [1], new Uint32Array(100), new ArrayBuffer(100)])
    expect(() => module.verifyAll(wrong as never)).toThrow('the argument must be a Uint8Array')
  const batch = packed([one])
  for (const malformed of [batch.subarray(0, -1), batch.with(3, 0xff), packed(repeated(one, 257))])
    expect(() => module.verifyAll(malformed)).toThrow('the verifier has panicked')
  expect(library.verifyAll([])).toEqual([])
  expect(library.verifyAll(repeated(one, 256))).toEqual(Array(256).fill(true))
})

describe('[PKG1] libsodium verifies', () => {
  const built = () => readFileSync(freshDalek(folder).library.path)

  test('without a word if the package has no other verifier', () => {
    expect(chooseLibrary(join(folder, 'missing.node'))).toMatchObject({ library: { name: 'libsodium' }, refusals: [] })
  })

  test.each([
    // The byte that names the processor in an ELF file.
    ['processor.node', () => built().with(18, process.arch === 'x64' ? 0xb7 : 0x3e), 'does not run on this host'],
    [
      'macos.node',
      () => Uint8Array.of(0xcf, 0xfa, 0xed, 0xfe, ...built().subarray(4, 4_096)),
      'does not run on this host',
    ],
    ['empty.node', () => '', 'does not run on this host'],
    ['cofactor.cjs', () => 'exports.verifyAll = () => [1, 1]', 'accepts other signatures'],
    [
      'cofactor-with-table.cjs',
      () => 'let calls = 0; exports.hasTable = () => true; exports.verifyAll = () => [1, calls++ === 0 ? 0 : 1]',
      'accepts other signatures',
    ],
  ])('and the reason is given, if the other one is %s', (name, content, reason) => {
    writeFileSync(join(folder, name), content())
    expect(chooseLibrary(join(folder, name))).toMatchObject({
      library: { name: 'libsodium' },
      refusals: [expect.stringContaining(`${name} ${reason}`)],
    })
  })

  test('if the package is made without cargo, which one line says', () => {
    const script = `(await import('./node-runtime/scripts/bundle.ts')).addVerifier(${JSON.stringify(folder)})`
    const command = ['-c', '"$0" --input-type=module -e "$1" 2>&1', process.execPath, script]
    expect(execFileSync('/bin/sh', command, { cwd: ROOT, env: { PATH: folder }, encoding: 'utf8' })).toMatch(
      /^baton: no curve25519-dalek, because cargo is not installed\. .*libsodium.*\n$/,
    )
  })

  test('if Rust is too old', () => {
    const rustc = join(folder, 'old-rustc')
    writeFileSync(rustc, `#!/bin/sh\nrustc "$@" | sed 's/^release: .*/release: 1.99.0/'\n`, { mode: 0o755 })
    expect(buildVerifier({ ...process.env, RUSTC: rustc, CARGO_TARGET_DIR: join(folder, 'target') })).toBe(
      'the installed Rust is older than 1.100',
    )
  })

  test('if cargo cannot get the crates', () => {
    expect(buildVerifier({ ...process.env, CARGO_HOME: join(folder, 'cargo'), CARGO_NET_OFFLINE: 'true' })).toMatch(
      /^cargo failed \(error: .+\)$/,
    )
  })
})
