/** SH: what the holders of shares do when their master lies. */
import type { NodeId, Token } from '@baton/shared/base/ids'
import type { Share } from '@baton/shared/core/mastership/signer/shares/ports'
import type { ShareMessage } from '@baton/shared/formats/share-messages'
import { expect, test } from 'vitest'
import {
  askOf,
  CHAIN,
  type HolderHost,
  Holders,
  PATIENCE_MS,
  read,
  SPLIT,
  voucherOf,
} from '../../sim/validator/holders.ts'
import { playHolders } from '../../sim/validator/liar.ts'
import { Random } from '../../support/world/random.ts'

function underLiar() {
  const world = new Holders(new Random(1), 3, 2, true)
  const liar = world.liar!
  const [b, c] = world.honest.map(({ node }) => node) as [NodeId, NodeId]
  const offers = new Map<NodeId, readonly string[]>()
  const answers: ShareMessage[] = []
  let token: Token
  world.onLiar = (from, message) => {
    if (message.k !== 'offer') answers.push(message)
    else if (message.splits[0]!.commitments !== null) offers.set(from, message.splits[0]!.commitments)
  }
  const run = (ms = 1_500) => world.schedule.run(ms, () => false)
  const elect = (epoch: number) => {
    token = { generation: 0, epoch } as Token
    for (const host of world.honest) host.master = { node: liar, token }
    run(4_000)
  }
  const send = (to: NodeId, text: string, under = token, offered = offers.get(to)!) => {
    const voucher = voucherOf(liar, { ...read(askOf(text)).request, token: under })
    const commitments = { [to]: offered, [liar]: ['own'] }
    world.send(liar, to, { k: 'ask', id: 1, split: SPLIT, token: under, ask: askOf(text), voucher, commitments })
  }
  /** `parts`, or the reason of the refusal. */
  const ask = (...request: Parameters<typeof send>) => {
    send(...request)
    run()
    const answer = answers.at(-1)!
    return answer.k === 'refusal' ? answer.why : answer.k
  }
  elect(1)
  return { world, b, c, offers, answers, run, elect, send, ask }
}

test('[SH2] a holder checks place, lock and epoch by itself', () => {
  const { b, elect, ask } = underLiar()
  expect(ask(b, 'precommit 5/0 a')).toBe('parts')
  expect(ask(b, 'precommit 5/0 a')).toBe('parts')
  expect(ask(b, 'precommit 5/0 b')).toContain('is not after')
  expect(ask(b, 'prevote 4/3 a')).toContain('is not after')
  elect(2)
  expect(ask(b, 'prevote 5/1 b')).toContain('precommitted another block')
  expect(ask(b, 'prevote 6/0 b', { generation: 0, epoch: 1 } as Token)).toContain('as its master')
})

test('[SH1] a holder refuses a commitment that it has used, or has offered under an earlier token', () => {
  const { b, offers, elect, ask } = underLiar()
  const used = offers.get(b)
  expect([ask(b, 'prevote 5/0 a'), ask(b, 'prevote 6/0 a', undefined, used)]).toEqual([
    'parts',
    'its commitment is used up',
  ])
  const earlier = offers.get(b)
  elect(2)
  expect(ask(b, 'prevote 7/0 a', undefined, earlier)).toBe('its commitment is used up')
})

test('[SH3] a master that asks two holders for two contents at once gets at most one signed', () => {
  const { world, b, c, answers, send, run } = underLiar()
  send(b, 'prevote 5/0 a')
  send(c, 'prevote 5/0 b')
  run()
  expect(answers).toHaveLength(2)
  expect(answers.filter(({ k }) => k === 'parts').length).toBeLessThan(2)
  expect(world.breaches).toEqual([])
})

test('[SH3] a holder that was down learns what the other one has agreed to meanwhile', () => {
  const { world, b, c, ask, run } = underLiar()
  world.honest[1]!.holder = null
  expect(ask(b, 'prevote 5/0 a')).toBe('parts')
  world.start(world.honest[1]!)
  run(200)
  expect(ask(c, 'prevote 5/0 b')).not.toBe('parts')
})

test('[SH3] holders that have all restarted repeat the last vote, also one that had not stored it', () => {
  const { world, b, c, ask, run } = underLiar()
  const [, second] = world.honest
  const { disk } = second!
  expect(ask(b, 'prevote 5/0 a')).toBe('parts')
  for (const host of world.honest) host.holder = null
  second!.disk = disk
  for (const host of world.honest) world.start(host)
  run(4_000)
  expect([ask(c, 'prevote 5/0 a'), ask(b, 'prevote 5/0 a')]).toEqual(['parts', 'parts'])
})

test('[SH2] a holder agrees to no far height, also while its engine is not in step', () => {
  const { world, b, ask } = underLiar()
  expect(ask(b, 'prevote 5000/0 a')).toContain('far below')
  world.height = null
  expect([ask(b, 'prevote 5000/0 a'), ask(b, 'prevote 9/0 a')]).toEqual([expect.stringContaining('far below'), 'parts'])
})

test('[SH2] a holder agrees to no height that its engine has long seen decided, also while that restarts', () => {
  const { world, b, ask, run } = underLiar()
  world.height = 50
  run()
  world.height = null
  expect([ask(b, 'prevote 39/0 a'), ask(b, 'precommit 40/0 a')]).toEqual(['height 39 is long decided', 'parts'])
})

/** Three honest holders at height 9,000. `signs` returns the signature, or why there is none. */
function honest() {
  const world = new Holders(new Random(1), 3, 2, false)
  const [a, b, c] = world.honest as [HolderHost, HolderHost, HolderHost]
  const run = (ms: number) => world.schedule.run(ms, () => false)
  let epoch = 0
  const elect = ({ node }: HolderHost) => {
    const token = { generation: 0, epoch: ++epoch } as Token
    for (const host of world.honest) host.master = { node, token }
    run(4_000)
  }
  const signs = ({ holder }: HolderHost, text: string) => {
    let result = ''
    holder!.collector.sign(askOf(text), (collected) => {
      result = `${collected}`
    })
    run(4_500)
    return result
  }
  world.height = 9_000
  return { world, a, b, c, elect, signs }
}

test('[SH2] two hosts sign although the engine of one has never been in step', () => {
  const { world, a, b, c, elect, signs } = honest()
  b.holder = null
  world.start(Object.assign(c, { isSyncing: true }))
  elect(a)
  expect(signs(a, 'prevote 9001/0 a')).toBe('signed prevote 9001/0 a')
})

test('[SH2] a holder whose engine is not in step allows for the time in which it was down', () => {
  const { world, a, b, c, elect, signs } = honest()
  elect(a)
  signs(a, 'prevote 9001/0 a')
  b.holder = null
  world.start(Object.assign(c, { isSyncing: true, diskAgeMs: 3_600_000 }))
  world.height = 12_600
  elect(a)
  expect(signs(a, 'prevote 12601/0 a')).toBe('signed prevote 12601/0 a')
})

test('[SH2] a new holder whose engine is not in step believes the lowest height that another holder claims', () => {
  const { world, b, run, ask } = underLiar()
  world.start(Object.assign(world.honest[0]!, { isSyncing: true }))
  const offer = { k: 'offer', token: null, splits: [], last: null, tip: { chain: CHAIN, height: 5_000 } } as const
  world.send(world.liar!, b, offer)
  run(4_000)
  expect([ask(b, 'prevote 5000/0 a'), ask(b, 'prevote 2/0 a')]).toEqual([expect.stringContaining('far below'), 'parts'])
})

test.each([false, true])(
  '[SH4] a new master repeats every step of the round, and no other content (restarted: %s)',
  (restarts) => {
    const { world, a, b, c, elect, signs } = honest()
    const round = ['proposal', 'prevote', 'precommit'].map((step) => `${step} 9001/0 a`)
    elect(a)
    for (const text of round) signs(a, text)
    a.holder = null
    for (const host of restarts ? [b, c] : []) world.start(host)
    elect(b)
    expect(signs(b, 'prevote 9001/0 nil')).not.toContain('signed prevote')
    expect([...round, ...round].map((text) => signs(b, text))).toEqual(
      [...round, ...round].map((text) => `signed ${text}`),
    )
  },
)

test('[SH4] a master that wants no signature of the extension sends no commitment for it', () => {
  const { world, b, answers, run } = underLiar()
  const token = { generation: 0, epoch: 2 } as Token
  for (const host of world.honest) host.master = { node: b, token }
  world.send(world.liar!, b, { k: 'offer', token, splits: [{ split: SPLIT, commitments: ['one', 'two'] }], last: null })
  run()
  world.honest[0]!.holder!.collector.sign({ ...askOf('precommit 5/0 a'), skipsExtension: true }, () => {})
  run()
  expect(answers.find(({ k }) => k === 'ask')).toHaveProperty(['commitments', b, 'length'], 1)
})

test('[SH5] a holder that has the same two splits in the other order keeps a node from deleting either', () => {
  const { world, c } = underLiar()
  const { holder } = world.honest[0]!
  const share = { split: SPLIT, holders: [c] } as unknown as Share
  const waitsAfter = (...names: string[]) => {
    holder!.onMessage(c, {
      k: 'offer',
      token: null,
      splits: names.map((split) => ({ split, commitments: null })),
      last: null,
    })
    return holder!.collector.holdersWithoutNewest(share)
  }
  expect([waitsAfter('other', SPLIT), waitsAfter(SPLIT, 'other')]).toEqual([[c], []])
})

test('[SH3, SH4] a holder that answers just in time delays few signatures by much', () => {
  const { world, b, run } = underLiar()
  const slow = (from: NodeId, { id }: { id: number }) => world.send(world.liar!, from, { k: 'echoed', id, last: null })
  world.onLiar = (from, message) => message.k === 'echo' && world.after(0.9 * PATIENCE_MS, () => slow(from, message))
  const token = { generation: 0, epoch: 2 } as Token
  for (const host of world.honest) host.master = { node: b, token }
  world.send(world.liar!, b, { k: 'offer', token, splits: [], last: null })
  run()
  let [asked, signed] = [0, 0]
  const goOn = () =>
    world.honest[0]!.holder!.collector.sign(askOf(`prevote 5/${asked++} a`), (collected) => {
      signed += Number(typeof collected !== 'string')
      world.after(1, goOn)
    })
  goOn()
  run(40 * PATIENCE_MS)
  expect(signed).toBeGreaterThan(60)
})

test('[SH4] a node is left behind when the other holders have only a later split, and not on the word of one', () => {
  const { world, c } = underLiar()
  const { holder } = world.honest[0]!
  const renews = (node: NodeId) => {
    holder!.onMessage(node, { k: 'offer', token: null, splits: [{ split: 'later', commitments: null }], last: null })
    return holder!.collector.lacksUsableSplit()
  }
  expect([renews(world.liar!), renews(c)]).toEqual([false, true])
})

test('[SH2, SH4] holders sign although a liar delays each signature by some blocks', () => {
  expect([67_000_175, 67_000_315, 67_001_184].flatMap((seed) => playHolders(seed))).toEqual([])
})

test('[SH2, SH3, SH4] no liar gets two contents signed, or stops the others, in 30 seeds', () => {
  expect(Array.from({ length: 30 }, (_, seed) => playHolders(seed + 1)).flat()).toEqual([])
})
