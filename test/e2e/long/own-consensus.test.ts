/** Runs `docs/start/own-consensus.md` and the README of the Raft sample as printed. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { buildRaftStore, SLOT_SIGNER } from '../../support/engines/guarded.ts'
import { ManualReader } from '../../support/manual/reader.ts'
import { blocksOf, page } from '../../tidy/markdown.ts'

async function newReader(): Promise<ManualReader> {
  const reader = new ManualReader()
  onTestFinished(() => reader.stop())
  const bin = join(reader.folder, 'prefix/bin')
  mkdirSync(bin, { recursive: true })
  writeFileSync(join(bin, 'baton'), `#!/bin/sh\nexec "${process.execPath}" "${batonScript()}" "$@"\n`, { mode: 0o755 })
  await reader.start({ NODE_OPTIONS: '' })
  return reader
}

test('[WL1, WL6] the page leads from an empty folder to a failover without a second signature', async () => {
  const reader = await newReader()
  copyFileSync(SLOT_SIGNER, join(reader.folder, 'signer.ts'))
  await reader.follow('docs/start/own-consensus.md', [
    { command: 'baton status', until: /^(?=.*takes part)(?=.*n1 +n1 +master)(?=.* standby )/s },
    { command: 'curl', shows: /[\w+/]{86}==\n/ },
    { command: 'baton status', until: /^(?=.*takes part)(?=.*n[23] +master)/s },
    // The two other hosts refuse the connection.
    { command: 'curl', words: () => ({ "/7'": "/7' || true" }), until: /^the last slot is 7\n$/ },
  ])
})

test('[WL1] the script of the Raft sample reads its value after two masters are lost', async () => {
  const reader = await newReader()
  buildRaftStore(reader.folder)
  const [script] = blocksOf(page('node-runtime/samples/raft-store/README.md').text, 'js')
  const library = JSON.stringify(join(import.meta.dirname, '../../../node-runtime/src/trial/testing/index.ts'))
  writeFileSync(join(reader.folder, 'run.mjs'), script!.replace("'@baton/node/testing'", library))
  expect(await reader.done('node run.mjs')).toBe('blue\n')
})
