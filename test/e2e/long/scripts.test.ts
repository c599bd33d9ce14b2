/** The shell scripts of the manual, with each step failing: none hides a failure, and none deletes data. */
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { NetworkFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { EtcdMember } from '../../support/engines/etcd.ts'
import { ROOT } from '../../tidy/source-files.ts'

const BOUND_MS = 60_000
const folder = mkdtempSync(join(tmpdir(), 'baton-scripts-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** The only programs that a script finds. Each is the real one, unless its command line matches `$FAILS`. */
const bin = join(folder, 'bin')
beforeAll(() => {
  mkdirSync(bin)
  const wrap = (name: string, real: string) => {
    const text = `#!/bin/sh\ncase "${name} $*" in $FAILS) echo broken >&2; exit 7 ;; esac\nexec ${real} "$@"\n`
    writeFileSync(join(bin, name), text, { mode: 0o755 })
  }
  const names = 'awk dirname etcd etcdctl grep mktemp mv nohup rm rmdir sed sleep tail'.split(' ')
  for (const name of names) wrap(name, execFileSync('which', [name], { encoding: 'utf8' }).trim())
  wrap('baton', `${process.execPath} ${batonScript()}`)
})

function succeeds(script: string, word: string, fails = 'nothing', role = 'master'): Promise<boolean> {
  const env = { PATH: bin, FAILS: fails, BATON_CLUSTER: 'c1', BATON_EPOCH: '2', BATON_ROLE: role }
  return new Promise((resolve) => {
    execFile('/bin/sh', [script, word], { env, cwd: join(script, '..') }, (error) => resolve(error === null))
  })
}

async function hidesNoFailure(script: string, word: string, steps: readonly string[], role?: string): Promise<void> {
  for (const step of steps) expect(await succeeds(script, word, step, role), `${word} without ${step}`).toBe(false)
}

describe('etcd.sh', () => {
  const member = new EtcdMember()
  const own = join(folder, 'c1-n1')
  const script = join(own, 'etcd.sh')
  const isMember = () => member.members().length === 3
  const copies = () => globSync('**/last-copy', { cwd: own })
  /** etcd changes its members only when all have been connected for five seconds. */
  const atLast = (...words: readonly string[]) =>
    waitFor(words.join(', '), BOUND_MS, async () => {
      for (const word of words) if (!(await succeeds(script, word))) return false
      return true
    })

  beforeAll(async () => {
    mkdirSync(join(own, 'etcd'), { recursive: true })
    writeFileSync(join(own, 'etcd/last-copy'), '')
    const nodes = [{ node: 'c1-n1', folder: own, configFile: join(own, 'baton.toml') }]
    await member.prepare({ folder, nodes } as unknown as NetworkFiles)
    await atLast('fence')
  })
  afterAll(() => member.end())

  test('[SG5] a promotion that fails says so, and keeps the data', async () => {
    await hidesNoFailure(script, 'promote', ['dirname*', '*endpoint health', 'mktemp*', 'mv*', '*member add*'])
    await waitFor('a member whose process has failed', BOUND_MS, async () => {
      await hidesNoFailure(script, 'promote', ['etcd *'])
      return isMember()
    })
    await atLast('fence', 'promote')
    expect(copies()).toHaveLength(1)
  })

  test('[SG5] no fence is reported while the old member belongs to the cluster', async () => {
    await hidesNoFailure(script, 'fence', ['dirname*', '*endpoint health', '*member list', 'awk*', '*member remove*'])
    expect(isMember()).toBe(true)
  })

  test('[SG4] a probe fails with its step, and so does a mistyped command', async () => {
    for (const role of ['master', 'standby']) {
      expect(await succeeds(script, 'probe', 'nothing', role)).toBe(true)
      await hidesNoFailure(script, 'probe', ['etcdctl*'], role)
    }
    expect(await succeeds(script, 'fense')).toBe(false)
  })

  test('[SG5] `demote` succeeds only when etcd has ended, and spares another program with its process id', async () => {
    await hidesNoFailure(script, 'demote', ['dirname*', 'grep*'])
    const [pid] = member.running()
    expect(await succeeds(script, 'demote')).toBe(true)
    await expect.poll(() => existsSync(`/proc/${pid}/cwd`)).toBe(false)
    const other = spawn('sleep', ['60'])
    writeFileSync(join(own, 'etcd.pid'), `${other.pid}\n`)
    expect(await succeeds(script, 'demote')).toBe(true)
    expect(other.kill('SIGINT') && (await once(other, 'exit'))).toEqual([null, 'SIGINT'])
  })

  test('[SG5] a member without a majority proves no fence, although it lists no old member', async () => {
    await atLast('fence')
    member.killOther('m3')
    expect(member.members()).toHaveLength(2)
    expect(await succeeds(script, 'fence')).toBe(false)
    expect(copies()).toHaveLength(1)
  })
})

test.each(['baton*', 'grep*', 'sed*', 'mv*'])('keys.sh fails with %s, and changes no sample', async (step) => {
  const samples = mkdtempSync(join(folder, 'samples-'))
  cpSync(join(ROOT, 'node-runtime/samples/keys.sh'), join(samples, 'keys.sh'))
  writeFileSync(join(samples, 'sample'), '<alice>\n')
  await hidesNoFailure(join(samples, 'keys.sh'), 'alice', [step])
  expect(readFileSync(join(samples, 'sample'), 'utf8')).toBe('<alice>\n')
})
