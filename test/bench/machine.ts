/** Measures the speed of this machine, which is needed to interpret all other results. */
import { generateKeyPairSync, sign } from 'node:crypto'
import { closeSync, fsyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs'
import { availableParallelism, cpus, tmpdir, totalmem } from 'node:os'
import { dirname, join } from 'node:path'
import type { SignedMessage } from '@baton/shared/base/crypto/signing'
import type { PublicKey } from '@baton/shared/base/ids'
import { chooseLibrary, DALEK_FILE } from '../../node-runtime/src/daemon/chain/verifier/libraries.ts'
import { ed25519Verifier } from '../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { quantile, round } from './statistics.ts'

export interface Machine {
  readonly cores: number
  readonly model: string
  readonly memoryMB: number
  readonly node: string
  /** The library with which the nodes of the bench verify signatures. */
  readonly verifier: string
  /** By that library on one core: signatures of one key, one at a time, in a second of processor time. */
  readonly verifyPerSecond: number
  readonly fsyncMs: { readonly p50: number; readonly p99: number }
}

const VERIFY_FOR_MS = 1_000
const FSYNCS = 500

/** @param program of the nodes */
export function measureMachine(program: string): Machine {
  const verifier = ed25519Verifier(chooseLibrary(join(dirname(program), DALEK_FILE)).library)
  return {
    cores: availableParallelism(),
    model: cpus()[0]?.model ?? 'unknown',
    memoryMB: Math.round(totalmem() / 1024 / 1024),
    node: process.version,
    verifier: verifier.name(),
    verifyPerSecond: verifyRate(verifier.verify),
    fsyncMs: fsyncTimes(),
  }
}

function verifyRate(verify: (signed: SignedMessage) => boolean): number {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const message = Buffer.alloc(200, 1)
  const signed = {
    key: publicKey.export({ format: 'jwk' }).x as PublicKey,
    message,
    signature: sign(null, message, privateKey),
  }
  const start = performance.now()
  const before = process.threadCpuUsage()
  let count = 0
  for (; performance.now() - start < VERIFY_FOR_MS; count += 1) verify(signed)
  const { user, system } = process.threadCpuUsage(before)
  return Math.round((count * 1e6) / (user + system))
}

function fsyncTimes(): Machine['fsyncMs'] {
  const folder = mkdtempSync(join(tmpdir(), 'baton-fsync-'))
  const file = openSync(join(folder, 'probe'), 'w')
  const page = Buffer.alloc(4096, 1)
  const times = Array.from({ length: FSYNCS }, () => {
    writeSync(file, page)
    const start = performance.now()
    fsyncSync(file)
    return performance.now() - start
  })
  closeSync(file)
  rmSync(folder, { recursive: true })
  return { p50: round(quantile(times, 0.5), 3), p99: round(quantile(times, 0.99), 3) }
}
