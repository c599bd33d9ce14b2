/** A user's test of a failover with the bundled package, from the import to the closed network. Each run has a new process. */
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bundlePackage, ROOT } from '../../node-runtime/scripts/bundle.ts'
import { run } from '../support/e2e/installed-package.ts'
import type { Row } from './rows.ts'
import { summarize } from './statistics.ts'

const ACCEPTED_MS = 5_000
const TEST = `import assert from 'node:assert/strict'
const began = performance.now()
const { testNetwork } = await import('./dist/testing.js')
const net = await testNetwork({ members: 1 })
const startMs = performance.now() - began
const { height } = await net.client.execute(net.account, { kind: 'put', key: 'a', value: '1' })
const old = await net.master('c1')
await old.kill()
assert.notEqual((await net.master('c1')).name, old.name)
assert.equal((await net.client.provenQuery('record/a', { minHeight: height })).value.value, '1')
await net.close()
console.log(JSON.stringify({ startMs, wholeMs: performance.now() - began }))`

type Figures = Record<'startMs' | 'wholeMs', ReturnType<typeof summarize>>

export async function measureTestNetwork(runs: number): Promise<Figures> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-bench-'))
  try {
    await bundlePackage(join(folder, 'dist'))
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
    writeFileSync(join(folder, 'test.js'), TEST)
    const all: Record<keyof Figures, number>[] = []
    while (all.length < runs)
      all.push(JSON.parse((await run(process.execPath, ['test.js'], { cwd: folder, timeout: 120_000 })).stdout))
    return { startMs: summarize(all.map((one) => one.startMs)), wholeMs: summarize(all.map((one) => one.wholeMs)) }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

export function testNetworkRows({ startMs, wholeMs }: Figures): Row[] {
  return [
    {
      what: `a test of a failover: median (accepted: ${ACCEPTED_MS} ms), longest`,
      measured: `${wholeMs.median} ms, ${wholeMs.max} ms`,
    },
    { what: '… until its network has started, median', measured: `${startMs.median} ms` },
  ]
}

export function isQuickTest({ wholeMs }: Figures): boolean {
  return wholeMs.median <= ACCEPTED_MS
}
