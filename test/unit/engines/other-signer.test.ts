/** SG3: the sign states of other signers, and what the chain says to them. `e2e/long/cometbft-move.test.ts` has a real chain. */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@baton/shared/base/ids'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { standInKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import type { CometbftConfig } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import {
  checkNoOtherSigner,
  ownAddress,
  signedInFiles,
  waitOutOldSigner,
} from '../../../node-runtime/src/daemon/engines/cometbft/other-signer.ts'
import { splitKey, splitOf } from '../../../node-runtime/src/daemon/engines/shares/frost.ts'
import { nextSharePath, sharesFolder } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-states-'))
afterAll(() => rmSync(folder, { recursive: true }))

function read(...states: readonly object[]) {
  const files = states.map((_, at) => join(folder, `${at}.json`))
  for (const [at, file] of files.entries()) writeFileSync(file, JSON.stringify(states[at]))
  return signedInFiles(files)
}

const placeAt = (height: number, round = 0) => ({ height, round, step: 'precommit' }) as const
const block_id = { hash: 'AB'.repeat(32), parts: { total: 1, hash: 'CD'.repeat(32) } }
const horcrux = (height: number, step: number) => {
  return { height: String(height), round: '2', step, nonce_public: null, signature: 'c2ln', signbytes: '6B08' }
}

test.each([
  ['tmkms', { height: '70', round: '2', step: 0, block_id }, 'proposal'],
  ['tmkms', { height: '70', round: '2', step: 1, block_id: null }, 'prevote'],
  ['tmkms', { height: '70', round: '2', step: 2, block_id }, 'precommit'],
  ['Horcrux', horcrux(70, 1), 'proposal'],
  ['Horcrux', horcrux(70, 2), 'prevote'],
  ['Horcrux', horcrux(70, 3), 'precommit'],
  ['CometBFT', { height: '70', round: 2, step: 2, signature: 'c2ln', signbytes: '6B08' }, 'prevote'],
  ['either kind, cut down by hand', { height: '70', round: '2', step: 2 }, 'precommit'],
  ['either kind, cut down by hand', { height: '70', round: '2', step: 3 }, 'precommit'],
])('[SG3] a sign state of %s, %j, ends with the %s', (_signer, state, step) => {
  expect(read(state)).toEqual({ height: 70, round: 2, step })
})

test('[SG3] of the files of several cosigners, the highest counts', () => {
  expect(read(horcrux(70, 3), horcrux(71, 2), horcrux(0, 0), horcrux(71, 1))).toMatchObject({
    height: 71,
    step: 'prevote',
  })
})

test('[SG3] a file that is missing, is no sign state or names no vote is refused', () => {
  expect(() => signedInFiles([join(folder, 'missing.json')])).toThrow('cannot be read')
  expect(() => read(horcrux(70, 3), { privateShard: 'AA==' })).toThrow('is damaged')
  expect(() => read({ height: '0', round: '0', step: 0, block_id: null })).toThrow('names no vote')
})

test('[SG3] a node that has only a share knows its validator', () => {
  const key = JSON.parse(standInKey())
  const nodes = ['n1', 'n2', 'n3'] as NodeId[]
  const [share] = splitKey(Buffer.from(key.priv_key.value, 'base64').subarray(0, 32), nodes, 2)
  mkdirSync(sharesFolder(folder))
  writeFileSync(nextSharePath(folder, splitOf(share!)), JSON.stringify(share), { mode: 0o600 })
  const config = { node: 'n1', dataFolder: folder, engine: { passphraseFile: null } }
  expect(ownAddress(config as Parameters<typeof ownAddress>[0])).toBe(key.address)
})

/**
 * A chain at height 70 that decides a block whenever its application is asked, with the validator's vote up to `signed`. Its daemon has received the
 * validator's prevote of round 1 at height 90. Returns its last height after `check`.
 */
async function outwaitIn(
  signed: number,
  check = (engine: CometbftConfig) => waitOutOldSigner(engine, 'AB', placeAt(70)),
): Promise<number> {
  let height = 69
  const server = createServer(({ url = '' }, answer) => {
    if (url === '/abci_info') height += 1
    const hasVote = Number(url.split('height=')[1]) <= signed
    const signatures = [{ block_id_flag: hasVote ? 2 : 1, validator_address: hasVote ? 'AB' : '' }]
    const result = {
      node_info: { network: 'main' },
      sync_info: { earliest_block_height: 1, latest_block_height: height, latest_block_time: '', catching_up: false },
      validator_info: { address: 'AB' },
      response: { last_block_height: height },
      signed_header: { header: { evidence_hash: '' }, commit: { signatures } },
      round_state: {
        'height/round/step': '90/1/4',
        height_vote_set: [{ round: 1, prevotes: ['nil-Vote', 'Vote{1:AB 90/01/…}'], precommits: [] }],
      },
    }
    answer.end(JSON.stringify({ result }))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const remote = { rpc: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
  await check({ home: folder, remote } as CometbftConfig)
  return height
}

test('[SG3] the cluster continues only when the chain has passed what the old signer can have signed', async () => {
  expect(await outwaitIn(70)).toBe(72)
})

test('[SG3] a sign state is refused when its signer still votes, or has voted after the copy', async () => {
  await expect(outwaitIn(71)).rejects.toThrow('has signed height 71, and the sign state ends at 70')
})

test('[SG12] confirm-fenced waits for two blocks without the vote, and refuses if the votes go on', async () => {
  const confirm = (logged: number) => (engine: CometbftConfig) =>
    checkNoOtherSigner(engine, null, () => placeAt(logged))
  expect([await outwaitIn(70, confirm(50)), await outwaitIn(99, confirm(99))]).toEqual([72, 70])
  await expect(outwaitIn(99, confirm(50))).rejects.toThrow('has signed height 71 without this cluster')
})

test('[SG12] --signed-up-to is refused below a vote that the daemon has received, unless the log has that vote', async () => {
  const confirm = (declared: SignPlace, logged: SignPlace | null) =>
    outwaitIn(0, (engine) => checkNoOtherSigner(engine, declared, () => logged))
  await expect(confirm(placeAt(90), placeAt(89))).rejects.toThrow('has received the prevote of height 90, round 1')
  await confirm(placeAt(90, 1), null)
  await confirm(placeAt(89), placeAt(90, 1))
})

test('[SG11] a sign state with a vote in another chain is refused', () => {
  // A precommit of height 70 in the chain "a", as CometBFT signs it.
  const signbytes = '0e0802114600000000000000320161'
  const file = join(folder, 'chain.json')
  writeFileSync(file, JSON.stringify({ ...horcrux(70, 3), signbytes }))
  expect(signedInFiles([file], 'a').height).toBe(70)
  expect(() => signedInFiles([file], 'b')).toThrow('has a vote in the chain a')
})
