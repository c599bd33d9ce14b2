/** SH: what the holders of shares do when their master lies. */
import type { NodeId, Token } from '@baton/shared/base/ids'
import type { ShareMessage } from '@baton/shared/formats/share-messages'
import { expect, test } from 'vitest'
import { askOf, Holders, PATIENCE_MS, read, SPLIT, voucherOf } from '../../sim/validator/holders.ts'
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

test('[SH2, SH3, SH4] no liar gets two contents signed, or stops the others, in 30 seeds', () => {
  expect(Array.from({ length: 30 }, (_, seed) => playHolders(seed + 1)).flat()).toEqual([])
})
