/** Processor time for a signature, with curve25519-dalek and with libsodium: under the usual loads, and under those that are worst for the tables. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LIMITS } from '@baton/shared/base/limits'
import type { Library, Signed } from '../../node-runtime/src/daemon/chain/verifier/libraries.ts'
import { Cases, type Kind, type KnownPoint } from '../verifier/cases.ts'
import { freshDalek, libsodium } from '../verifier/libraries.ts'
import { median } from './statistics.ts'

export interface VerifierFigures {
  readonly load: string
  readonly dalekUs: number
  readonly sodiumUs: number
}

/** As the event loop of a node takes them. */
const BATCH = 16
const MESSAGE_BYTES = 200
/** As in `busy_keys.rs`. */
const SIGNATURES_FOR_TABLE = 48
/** After one pass that warms up. */
const PASSES = 3

export function measureVerifiers(): readonly VerifierFigures[] {
  const cases = new Cases(1)
  const nonce = cases.point()
  const sign = (key: KnownPoint, bytes = MESSAGE_BYTES) => signedOf(cases.sign(key, nonce, true, bytes))
  /** Each key signs `run` times, and then the next one. */
  const inTurn = (count: number, keys: number, run = 1, bytes?: number) => {
    const points = Array.from({ length: keys }, () => cases.point())
    return Array.from({ length: count }, (_, at) => sign(points[Math.floor(at / run) % keys]!, bytes))
  }
  const ofKind = (kind: Kind) => {
    const all: Signed[] = []
    while (all.length < 512) {
      const one = cases.next()
      if (one.kind === kind && one.message.length < 1_000) all.push(signedOf(one))
    }
    return all
  }
  const evicting = inTurn(160 * SIGNATURES_FOR_TABLE, 160, SIGNATURES_FOR_TABLE)
  const loads: readonly (readonly [string, readonly Signed[], number?])[] = [
    ['one key', inTurn(2_048, 1)],
    ['64 keys', inTurn(4_096, 64)],
    ['votes of 16 keys, one at a time', inTurn(2_048, 16), 1],
    ['256 keys in turn, twice as many as have tables', inTurn(8_192, 256)],
    ['each key only once', inTurn(2_048, 2_048)],
    ['each key stops when it has earned its table', evicting],
    ['the same, one at a time', evicting, 1],
    ['messages of the largest size, each key only once', inTurn(256, 256, 1, LIMITS.transactionBytes)],
    ['invalid: a bit of the message', ofKind('a bit of the message')],
    ['invalid: R not on the curve', ofKind('R not on the curve')],
    ['invalid: key not on the curve', ofKind('A not on the curve')],
  ]
  const folder = mkdtempSync(join(tmpdir(), 'baton-verifier-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  const sodium = libsodium()
  return loads.map(([load, all, batch]) => {
    const libraries = [freshDalek(folder).library, sodium]
    const passes = Array.from({ length: 1 + PASSES }, () => libraries.map((one) => usEach(one, all, batch))).slice(1)
    return { load, dalekUs: median(passes.map(([us]) => us!)), sodiumUs: median(passes.map(([, us]) => us!)) }
  })
}

function signedOf({ keyBytes, message, signature }: ReturnType<Cases['sign']>): Signed {
  return { key: { bytes: keyBytes }, message, signature }
}

function usEach({ verifyAll }: Library, all: readonly Signed[], batch = BATCH): number {
  const before = process.threadCpuUsage()
  for (let at = 0; at < all.length; at += batch) verifyAll(all.slice(at, at + batch))
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / all.length
}
