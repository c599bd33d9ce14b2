/** Ten years of a network in large steps of time: months in `.ci/full`, else years. */

import type { Height } from '@baton/shared/base/ids'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import { expect, test } from 'vitest'
import { numberOf, placeOf } from '../../../node-runtime/src/daemon/chain/api-thread/index-terms.ts'
import { type RedoWrite, Rows, writesIn } from '../../../node-runtime/src/daemon/store/rows.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { encodePeer } from '../../support/whole-forms.ts'
import type { WorldObserver } from '../../support/world/observer.ts'
import { YEAR_MS, Years } from '../../support/world/years.ts'

const STEPS = times(120, 10)

test.each([
  ['an idle', false],
  ['a busy', true],
])(
  '%s network lives for ten years: dates and quotas follow, no timer overflows, and no machine grows',
  { timeout: 600_000 },
  (_, isBusy) => {
    const years = new Years({ seed: seedOr(54) }, isBusy)
    for (let step = 0; step < STEPS; step++) years.pass((10 * YEAR_MS) / STEPS)
    expect(years.check()).toEqual([])
    expect(years.world.host('c4-n3').state.chain.tip.time).toBeGreaterThanOrEqual(10 * YEAR_MS)
  },
)

/** Ten years of a thousand steps a second. */
const AGE = 10 * YEAR_MS
const COUNTER = /^(height|index|seq|tip|held|from|to|after|epoch|version)$|(Height|Index|Seq)$/

function aged<Value>(value: Value, name = ''): Value {
  if (typeof value === 'number') return (COUNTER.test(name) ? value + AGE : value) as Value
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value
  if (Array.isArray(value)) return value.map((one) => aged(one)) as Value
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, aged(one, key)])) as Value
}

test('heights, log positions and epochs far above 2^32 pass the links, the redo files and the index unchanged', () => {
  const [sent, written] = [new Map<string, PeerMessage>(), new Map<string, RedoWrite>()]
  const observer = {
    stepped(...[, , , { write, send, stream = [] }]: Parameters<WorldObserver['stepped']>) {
      for (const one of write) written.set(one.kind, one)
      for (const one of [...send, ...stream])
        if ('message' in one && one.kind !== 'report' && one.kind !== 'confirm')
          sent.set(one.message.t, one.message as PeerMessage)
    },
    registryStepped() {},
    audited() {},
    stopped() {},
  }
  new Years({ seed: 1, observer }, true).pass(YEAR_MS)
  expect(sent.size).toBeGreaterThan(8)
  const throughLink = (message: PeerMessage) => decodePeer(encodePeer(message))
  for (const [kind, message] of sent) expect.soft(throughLink(aged(message)), kind).toEqual(aged(throughLink(message)))

  const throughRows = (write: RedoWrite) => {
    const rows = new Rows()
    rows.add(write)
    return [...writesIn(rows.bytesFrom(0))]
  }
  // The index of a transaction is its place in a block.
  const agedWrite = (write: RedoWrite) =>
    write.kind === 'transaction' ? { ...aged(write), index: write.index } : aged(write)
  for (const [kind, write] of written)
    expect.soft(throughRows(agedWrite(write)), kind).toEqual(throughRows(write).map(agedWrite))
  const place = { height: AGE as Height, index: 1_999 }
  expect(placeOf(numberOf(place))).toEqual(place)
})
