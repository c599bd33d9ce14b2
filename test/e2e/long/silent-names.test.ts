/** The host's resolver with a name server that is silent for some names. Needs Linux, root and `ip`. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { processOf } from '../../../node-runtime/src/platform/program/process-of.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'

const PROGRAM = join(import.meta.dirname, '../../support/e2e/silent-names.ts')
const SET_UP =
  'ip link set lo up && mount --bind resolv.conf /etc/resolv.conf && mount --bind hosts /etc/hosts && exec "$@"'

test('[LM1] the silent names of a whole member hold up no other name; a killed resolver is replaced, and ends with its program', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'baton-names-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  // Each silent lookup lasts longer than this test may.
  writeFileSync(join(cwd, 'resolv.conf'), 'nameserver 127.0.0.1\noptions timeout:30 attempts:5\n')
  writeFileSync(join(cwd, 'hosts'), '127.0.0.1 lost-but-listed.test\n')
  const command = ['--mount', '--net', 'sh', '-c', SET_UP, 'sh', process.execPath, PROGRAM]
  const { stdout } = await promisify(execFile)('unshare', command, { cwd, timeout: 60_000, killSignal: 'SIGKILL' })
  const { resolver, ...found } = JSON.parse(stdout) as { readonly resolver: number }
  expect(found).toEqual({ byNameServer: 'open', byHostsFile: 'open', withoutResolver: 'open' })
  await waitFor('the end of the resolver', 10_000, () => processOf(resolver)?.isZombie !== false)
})
