/** What versions from 0.3.0 on have written for people to keep or pass on: proofs, reports, backups, member files and changes. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readMemberFile } from '../../../node-runtime/src/operator/network/member-file.ts'
import { LATER, unpackPart } from '../../support/released/folders.ts'
import { releasedPath } from '../../support/released/releases.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { runBaton } from '../cli/run-baton.ts'

/** What `make-data.ts` has done, by the command that shows it. */
const EXPECTED: Readonly<Record<string, object>> = {
  'verify proofs/record.json': { kind: 'proof', shows: { value: { version: 2, value: 'changed' } } },
  'verify proofs/history.json': { kind: 'proof', shows: { versions: [{ value: 'changed' }, { value: 'value 1' }] } },
  'verify proofs/block.json': { kind: 'proof', subject: { block: expect.any(Number) } },
  'verify drill/report.json': { kind: 'drill', findings: { clusters: [{ cluster: 'c1', away: { master: 'c1-n2' } }] } },
  'verify drill/report.html': { kind: 'drill', plan: { reason: 'yearly test' } },
  'verify node-backup': { kind: 'folder', node: 'c2-n2', backup: expect.any(String), lacks: null },
  'member show members/admit-c3.c1.json': { change: { what: { kind: 'admit' } }, member: { cluster: 'c3' } },
  'member show members/eject-c4.c1.json': { change: { what: { cluster: 'c4', reason: 'ejected' } } },
  'member show members/promote-c3.c1.json': { change: { what: { kind: 'promote', cluster: 'c3' } } },
  'member show members/policy.c1.json': { change: { what: { kind: 'policy' } } },
  'member show members/open.c1.json': { signers: ['c1'], enough: false },
}

describe.each(LATER)('the files of version $version', { timeout: 60_000 }, (release) => {
  const genesisFile = releasedPath(release, 'control-plane/genesis.json')

  test.each(Object.entries(EXPECTED))('`baton %s` prints what that version printed', async (command, expected) => {
    const cwd = temporaryFolder()
    const words = command.split(' ')
    unpackPart(release, words.at(-1)!.split('/')[0]!, cwd)
    const { status, stdout, stderr } = await runBaton([...words, '--genesis', genesisFile, '--json'], { cwd })
    expect(status, stderr).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject(release.printed[command]!)
    expect(JSON.parse(stdout)).toMatchObject(expected)
  })

  test.each(['c3', 'c4'])('the member file of %s is accepted with its signature', async (cluster) => {
    const file = releasedPath(release, `members/${cluster}.member.json`)
    const member = await readMemberFile(file)
    expect(member).toEqual(JSON.parse(readFileSync(file, 'utf8')))
    expect(member).toMatchObject({ cluster, nodes: [{ node: `${cluster}-n1`, site: 'x' }] })
  })

  test('a further owner signs its open change', async () => {
    const cwd = unpackPart(release, 'members', temporaryFolder())
    const { fingerprint } = release.printed['member show members/open.c1.json'] as { fingerprint: string }
    const terms = ['--fingerprint', fingerprint, '--genesis', genesisFile, '--owner-key', 'c3.owner.key.json']
    const { stdout, stderr } = await runBaton(
      ['member', 'sign', 'open.c1.json', ...terms, '--out', join(cwd, 'signed.json'), '--json'],
      { cwd },
    )
    expect(stderr).toBe('')
    expect(JSON.parse(stdout)).toMatchObject({ fingerprint, signers: ['c1', 'c3'] })
  })
})
