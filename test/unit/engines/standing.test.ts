/** What the tests with real CometBFT do not have: the store of the Cosmos SDK, a set of several pages, and a chain without empty blocks. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { checkOthersSuffice } from '../../../node-runtime/src/daemon/engines/cometbft/engine-chain.ts'
import { messageOf, textField, varintField } from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import type { CometbftConfig } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import { StandingWatch } from '../../../node-runtime/src/daemon/engines/cometbft/standing.ts'

const ADDRESS = 'AB'.repeat(20)
const OPERATOR = 'cd'.repeat(20)
const NO_EVIDENCE = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855'

/** The validator has voted up to height 6, and the last block is an hour old. */
async function served() {
  const chain = {
    id: 'hub',
    votedUpTo: 6,
    height: 10,
    page: 2,
    jailed: 0,
    power: 1,
    step: '11/0/2',
    answers: true,
    isInStep: true,
  }
  const store = (): Record<string, Uint8Array> => ({
    [`0x2214${ADDRESS.toLowerCase()}`]: Buffer.from(OPERATOR, 'hex'),
    [`0x2114${OPERATOR}`]: messageOf([textField(1, 'operator'), varintField(3, chain.jailed)]),
  })
  const results: Record<string, (query: URLSearchParams) => object> = {
    '/status': () => ({
      node_info: { network: chain.id },
      validator_info: { address: ADDRESS },
      sync_info: {
        ...{ earliest_block_height: 1, latest_block_height: chain.height, catching_up: false },
        latest_block_time: new Date(Date.now() - 3_600_000),
      },
    }),
    '/abci_info': () => ({ response: { last_block_height: chain.height } }),
    '/commit': (query) => {
      const signatures =
        Number(query.get('height')) > chain.votedUpTo ? [] : [{ block_id_flag: 2, validator_address: ADDRESS }]
      return { signed_header: { header: { evidence_hash: NO_EVIDENCE }, commit: { signatures } } }
    },
    '/validators': (query) => ({
      total: 180,
      validators: [
        Number(query.get('page')) === chain.page
          ? { address: ADDRESS, voting_power: `${chain.power}` }
          : { address: 'other', voting_power: '20' },
      ],
    }),
    '/abci_query': (query) => ({
      response: { value: Buffer.from(store()[query.get('data')!] ?? []).toString('base64') },
    }),
    '/consensus_state': () => ({ round_state: { 'height/round/step': chain.step } }),
  }
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://rpc')
    response.setHeader('connection', 'close')
    response.end(JSON.stringify(chain.answers ? { result: results[pathname]!(searchParams) } : { error: {} }))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  return { chain, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

async function watched() {
  const { chain, url } = await served()
  const watch = new StandingWatch({
    url,
    address: ADDRESS,
    isInStep: () => chain.isInStep,
    roundMs: () => 10_000,
    evidence() {},
  })
  return async (change: Partial<typeof chain> = {}) => {
    Object.assign(chain, change)
    await watch.look()
    return watch.report()
  }
}

test('[SG8] a validator is looked for on every page of the set, and then in the jail', async () => {
  const look = await watched()
  expect(await look()).toMatchObject({ blocks: 9, missed: 3, standing: { missedInRow: 3, membership: 'in' } })
  expect(await look({ height: 11, page: 0 })).toMatchObject({ standing: { membership: 'out' } })
  expect(await look({ height: 12, jailed: 1 })).toMatchObject({ standing: { membership: 'jailed' } })
})

test('[SG8] a chain that waits for transactions has not stalled, and one that waits for votes has', async () => {
  const look = await watched()
  expect(await look()).toMatchObject({ standing: { stalled: false } })
  expect(await look({ step: '11/0/4' })).toMatchObject({ standing: { stalled: true } })
})

test('[SG8] a process that starts again in a stalled chain does not take it for a chain that moves', async () => {
  const look = await watched()
  expect((await look({ step: '11/0/1' }))?.standing).toBeUndefined()
  expect(await look({ step: '11/0/3' })).toMatchObject({ standing: { stalled: true } })
})

test('[SG8] a chain without blocks is as old as the first look at it', async () => {
  const look = await watched()
  expect((await look({ height: 0 }))?.standing?.lastBlockMsAgo).toBeLessThan(3_600_000)
})

test('[SG3] a confirmation without a height is refused if no block can be decided without the validator', async () => {
  const { chain, url } = await served()
  const check = (power: number) => {
    chain.power = power
    return checkOthersSuffice({ remote: { rpc: url } } as CometbftConfig)
  }
  await check(9)
  await expect(check(10)).rejects.toThrow('would stay at height 10 for good')
})

test('[SG8] a process that is behind tells no count, and one that does not answer tells nothing', async () => {
  const look = await watched()
  await look()
  const behind = await look({ isInStep: false })
  expect([behind?.height, behind?.blocks, behind?.missed, behind?.standing]).toEqual([10, 0, 0, undefined])
  expect(await look({ isInStep: true, answers: false })).toBeNull()
})

test.each([
  ['a fork to a lower height', { id: 'hub-2', height: 5 }, 4],
  ['a fork to the same height', { id: 'hub-2' }, 9],
  ['a rollback', { height: 5 }, 4],
])('[SG8, SG11] after %s, no vote of the earlier blocks counts', async (_, change, blocks) => {
  const look = await watched()
  expect(await look({ votedUpTo: 10 })).toMatchObject({ blocks: 9, missed: 0 })
  expect(await look({ votedUpTo: 0, ...change })).toMatchObject({ blocks, missed: blocks })
})
