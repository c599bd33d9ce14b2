import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { beforeEach, expect, test } from 'vitest'
import { useLimits } from '../../support/limits.ts'
import { provenChangesOf } from '../../support/samples/signed-chain.ts'
import { runBaton } from '../cli/run-baton.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { archiveAll, changeByte, filesIn, genesis, portsOf, verified } from './archived.ts'
import { changingChain, dropSome, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 120_000 }
const YEAR = 365 * 86_400_000

beforeEach(() => useLimits({ blocksKept: 2, statePageBytes: 4_000 }))

function commandIn(folder: string) {
  const file = join(folder, 'genesis.json')
  writeFileSync(file, JSON.stringify(genesis))
  return (...words: string[]) => runBaton([...words, '--genesis', file])
}

test('[AR4] a payment of ten years ago is proven from the archive with genesis alone', SLOWLY, async () => {
  const { network, folder, payment } = await changingChain(genesis, (height) => (height * YEAR) / 2)
  const [archive, own] = [freshFolder(), freshFolder()]
  await archiveAll(portsOf(network, archive, { everyMs: 3 * YEAR }))
  while (dropSome(network.store, network.chain, { keepMs: YEAR, heartbeatBlockMs: YEAR }) > 0);
  expect(firstBlock(network.store)).toBe(23)
  network.store.close()
  rmSync(folder, { recursive: true })

  const [baton, proof] = [commandIn(own), join(own, 'proof.json')]
  const shown = await baton('query', 'transaction', payment, '--archive', archive, '--save', proof, '--json')
  const { time, ...proven } = JSON.parse(shown.stdout)
  expect(proven).toMatchObject({ height: 3, receipt: { ok: true }, effects: [{ kind: 'pay', amount: 125 }] })
  expect(network.chain.tip.time - time).toBeGreaterThan(10 * YEAR)
  expect(await baton('verify', proof)).toMatchObject({ status: 0 })
  expect((await baton('verify', archive)).stdout).toMatch(/^valid: archive .* blocks 1 \(.*\) to 24 /)
  expect(await baton('verify', archive, '--execute')).toMatchObject({
    status: 65,
    stderr: expect.stringContaining('--execute has no effect'),
  })
  expect(await baton('verify', proof, '--at', '3')).toMatchObject({ status: 65 })
  // Other members, under another key of an owner, have decided this one.
  expect((await baton('block', '20', '--archive', archive)).stdout).toMatch(/c3-2 \(epoch 2\).*c5-1/)
  const versions = await baton('export', 'records', '--key', 'early', '--archive', archive, '--format', 'jsonl')
  expect(
    versions.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).height),
  ).toEqual([1, 20])
  for (const [words, code] of [
    [['query', 'transaction', sha256()], 'NOT_HERE'],
    [['block', '25'], 'NOT_HERE'],
    [['query', 'record', 'early'], 'BAD_REQUEST'],
  ] as const) {
    expect((await baton(...words, '--archive', archive)).stderr).toContain(code)
  }
})

test('[AR3] the check names a gap, a damaged file, and a file of another chain or network', SLOWLY, async () => {
  const { network, folder } = await changingChain(genesis)
  const [archive, away] = [freshFolder(), freshFolder()]
  const baton = commandIn(away)
  await archiveAll(portsOf(network, archive))
  const [first, second, third] = filesIn(archive) as [string, string, string]
  expect(await verified(archive)).toMatchObject({ files: 3, blocks: 24, gaps: [], damaged: [] })

  renameSync(second, join(away, 'second'))
  const { status, stdout } = await baton('verify', archive)
  expect([status === 0, stdout]).toEqual([false, expect.stringContaining('gap: the blocks 9 to 16 are missing')])
  expect(await baton('verify', archive, '--from', '17')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('not checked: the blocks 9 to 16, which are missing'),
  })
  expect((await baton('verify', archive, '--from', '99')).stderr).toContain('lacks the blocks 99 to 99')
  expect((await baton('verify', archive, '--from', '20', '--to', '5')).stderr).toContain('--from 20 is above --to 5')
  expect((await baton('verify', archive, '--from', '17', '--to', '30')).stdout).toContain('blocks 25 to 30 are missing')
  expect(await baton('verify', join(away, 'second'))).toMatchObject({ status: 0 })
  expect((await baton('verify', join(away, 'second'), '--to', '5')).stderr).toContain(
    'first block of the file, 9, is above',
  )
  expect((await baton('export', 'blocks', '--archive', archive)).stderr).toContain('no file with block 9')
  copyFileSync(third, second)
  expect(await verified(archive)).toMatchObject({ gaps: [{ from: 9, to: 16 }], damaged: [{}] })
  renameSync(join(away, 'second'), second)

  const whole = readFileSync(first)
  const inIndex = whole.length - 37 - whole.readUInt32BE(whole.length - 36)
  for (const at of [0, 20, whole.length >> 1, inIndex, whole.length - 60, whole.length - 34, whole.length - 1]) {
    changeByte(first, at)
    expect(await verified(first).catch(({ code }) => code), `byte ${at}`).toSatisfy(
      (found) => found === 'STORAGE_DAMAGED' || found.damaged.length === 1,
    )
    writeFileSync(first, whole)
  }

  const fork = new SignedConsortium(genesis, freshFolder())
  for (let block = 0; block < 3; block++) await fork.put('other')
  await archiveAll(portsOf(fork, archive))
  fork.store.close()
  writeFileSync(join(archive, 'other-00000000-000000000001-000000000002.blocks'), '')
  expect(await verified(archive)).toMatchObject({
    gaps: [],
    damaged: [{ why: expect.stringContaining('another block 2') }],
    foreign: [expect.any(String)],
  })

  network.store.close()
  expect(await baton('archive', folder, '--out', join(away, 'new'))).toMatchObject({ status: 0 })
  expect(await verified(join(away, 'new'))).toMatchObject({ files: 1, blocks: 24 })
})

test(
  '[AR4, RC5] an archive proves nothing that is given up, by any of its files or by --owner-changes',
  SLOWLY,
  async () => {
    const [archive, own] = [freshFolder(), freshFolder()]
    const [before, rebuilt] = [
      new SignedConsortium(genesis, freshFolder()),
      new SignedConsortium(genesis, freshFolder()),
    ]
    for (const network of [before, rebuilt]) for (let block = 0; block < 3; block++) await network.put('kept')
    const givenUp = await before.put('given up')
    for (let block = 0; block < 2; block++) await before.decide()
    await archiveAll(portsOf(before, archive))
    const [baton, changes] = [commandIn(own), join(own, 'changes.jws')]
    const ask = (...more: string[]) => baton('query', 'transaction', givenUp, '--archive', archive, ...more)
    expect(await ask()).toMatchObject({ status: 0 })

    const continuation = await provenChangesOf(genesis).continueFrom(3, { epoch: 2 })
    writeFileSync(changes, `${continuation}\n`)
    expect((await ask('--owner-changes', changes)).stderr).toContain('is rolled back')
    expect((await baton('export', 'blocks', '--archive', archive, '--owner-changes', changes)).stderr).toContain(
      'is rolled back',
    )
    expect((await baton('block', '1', '--owner-changes', changes)).stderr).toContain('add --archive')

    await archiveAll(portsOf(rebuilt, archive, { notices: () => [continuation] }))
    for (const network of [before, rebuilt]) network.store.close()
    expect((await ask()).stderr).toContain('is rolled back')
    expect(await baton('block', '2', '--archive', archive, '--save', join(own, 'proof'))).toMatchObject({ status: 0 })
    expect(await baton('verify', join(own, 'proof'))).toMatchObject({ status: 0 })
  },
)
