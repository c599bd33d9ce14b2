import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Evidence } from '../../../node-runtime/src/operator/drill/format.ts'
import { runHostCommand } from '../../../node-runtime/src/operator/drill/host-commands.ts'
import { type Beginning, Journal } from '../../../node-runtime/src/operator/drill/journal.ts'
import { processesWhere } from '../../../node-runtime/src/platform/program/process-of.ts'
import { sampleDrill } from '../../support/samples/drill.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const { plan, key, keyProof, records } = JSON.parse(sampleDrill().report) as Evidence
const { cluster, probes } = records[0]!

function beginning(directory: string, start = 'true'): Beginning {
  return {
    settings: { directory, authorityUrl: '', url: [], token: [], genesis: '' },
    plan: { ...plan, crash: { nodes: [plan.parts[0]!.home.node], stop: 'true', start } },
    key,
    keyProof,
    addresses: [],
    firsts: [{ probe: probes[0]!, proof: '', lastEvent: null }],
  }
}

/** The folder of a drill whose processes have ended. */
function leftBehind(text: string): string {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'journal.jsonl'), text)
  return folder
}

test('[DR5] one process at a time has a journal', async () => {
  const top = temporaryFolder()
  const journal = await Journal.create(join(top, 'out'), beginning(top))
  expect(() => new Journal(journal.folder)).toThrow('still runs the drill')
  journal.remove()
  expect(() => new Journal(journal.folder)).toThrow('has no drill to finish')
})

test('[DR5] a drill can be finished although its lock cannot be written', () => {
  const folder = leftBehind(`${JSON.stringify(beginning('/'))}\n{"step":{"at":1,"kind":"stopping"}}\n{"step":{"a`)
  mkdirSync(join(folder, 'journal.lock'))
  expect(new Journal(folder).steps).toEqual([{ at: 1, kind: 'stopping' }])
})

test('[DR5] a line that could not be written comes before the later ones', () => {
  const first = JSON.stringify(beginning('/'))
  const journal = new Journal(leftBehind(first))
  const file = join(journal.folder, 'journal.jsonl')
  rmSync(file)
  mkdirSync(file)
  journal.add({ cluster, probe: probes[1]! })
  expect(journal.failure).toContain('cannot be written')
  rmSync(file, { recursive: true })
  writeFileSync(file, first)
  journal.add({ cluster, probe: probes[2]! })
  expect(new Journal(leftBehind(readFileSync(file, 'utf8'))).probesOf(0).probes).toEqual(probes.slice(0, 3))
})

test('[DR5] a start command runs where the drill began, and ends with its children if it hangs', async () => {
  const directory = join(temporaryFolder(), "Ann's drills")
  mkdirSync(directory)
  const start = 'sleep 600 & echo $! > new && mv new "$BATON_NODES"; wait'
  const journal = new Journal(leftBehind(JSON.stringify(beginning(directory, start))))
  const stop = new AbortController()
  const ended = runHostCommand('start', journal, { forMs: 600_000, signal: stop.signal })
  await expect.poll(() => existsSync(join(directory, 'c1-n1')), { timeout: 30_000 }).toBe(true)
  stop.abort()
  expect(await ended).toMatchObject({ ok: false })
  const child = Number(readFileSync(join(directory, 'c1-n1'), 'utf8'))
  expect(await processesWhere(({ pid }) => pid === child)).toEqual([])
  expect(await runHostCommand('start', journal, { forMs: 0.5 })).toEqual({ ok: false, said: 'no end within 1 ms' })
})
