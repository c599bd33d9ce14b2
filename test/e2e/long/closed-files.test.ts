/** Which files `baton status` blames for a node that does not start. It needs root, and Debian's user "sync", who is in the group "nogroup". */
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { blockersOf } from '../../../node-runtime/src/operator/status/blockers.ts'
import { ownNodes } from '../../../node-runtime/src/setup/config/own-node.ts'

const MEMBER = { uid: 4, gid: 65_534 }

test('[DG4] a file that the node reads through another group is not blamed, and hides no wrong setting', () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-own-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'baton.toml')
  writeFileSync(file, 'node = "c1-a"\ncluster = "c1"\ndata = "."\nlisten = { api = "127.0.0.1:1" }', { mode: 0o640 })
  chownSync(folder, MEMBER.uid, 61_000)
  const acts = () => blockersOf(ownNodes([file])[0]!, 0).map(({ step }) => step?.kind === 'act' && step.act)
  expect(acts()).toEqual(['fix-files'])
  chownSync(file, 0, MEMBER.gid)
  expect(acts()).toEqual(['fix-setting'])
})
