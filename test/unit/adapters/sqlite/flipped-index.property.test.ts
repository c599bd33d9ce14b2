/** One bit flips in the search index. Each answer is then the same as before, or an error, or the index begins anew. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { openIndexFile } from '../../../../node-runtime/src/daemon/store/index-file.ts'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { Random } from '../../../support/world/random.ts'
import { temporaryFolder } from './temporary-folder.ts'

const PARTS = [4_096, 40_960, 409_600]
const [TERMS, ROWS_OF_PART] = [12, 300]
const termOf = (number: number) => Buffer.from(`k/${String(number).padStart(2, '0')}/record`)
/** Each term alone, and all of them. */
const RANGES = [
  ...Array.from({ length: TERMS }, (_, at) => ({ first: termOf(at), end: termOf(at + 1) })),
  { first: termOf(0), end: termOf(TERMS) },
]

function writeIndex(folder: string, random: Random): Buffer {
  const file = openIndexFile(folder, 'current')
  for (const part of PARTS)
    for (let at = part; at < part + ROWS_OF_PART; at++) file.add(part, [{ term: termOf(random.integer(TERMS)), at }])
  const [first, height, hash] = [1 as Height, 100 as Height, sha256(Buffer.of(1))]
  file.commit({ first, height, hash, part: PARTS.at(-1)!, size: ROWS_OF_PART, hasReachedTip: true })
  file.close()
  return readFileSync(join(folder, 'index.db'))
}

/** Without the questions that throw. */
function answersOf(folder: string, bytes: Buffer): ReadonlyMap<string, string> {
  writeFileSync(join(folder, 'index.db'), bytes)
  const answers = new Map<string, string>()
  const ask = (name: string, question: () => unknown) => answers.set(name, JSON.stringify(unlessThrown(question)))
  const file = unlessThrown(() => openIndexFile(folder, 'current'))
  if (file?.indexed) {
    const { first, height, hash, part, size } = file.indexed
    ask('its reach', () => [first, height, hash, part, size])
    for (const part of PARTS) {
      for (const at of [part, part + 1]) ask(`the part before ${at}`, () => file.partBefore(at))
      for (const range of RANGES)
        for (const [before, limit] of [
          [part + ROWS_OF_PART, ROWS_OF_PART],
          [part + 150, 5],
        ] as const)
          ask(`${limit} from ${range.first} to ${range.end} before ${before}`, () =>
            file.find(part, { ...range, before }, limit),
          )
    }
  }
  file?.close()
  return new Map([...answers].filter(([, answer]) => answer !== undefined))
}

function unlessThrown<Answer>(question: () => Answer): Answer | undefined {
  try {
    return question()
  } catch {
    return undefined
  }
}

test('[HI3] a flipped bit in the search index changes no answer', () => {
  const [folder, random] = [temporaryFolder(), new Random(seedOr(7))]
  const bytes = writeIndex(folder, random)
  const right = answersOf(folder, bytes)
  expect([bytes.length > 6 * 4_096, right.size]).toEqual([true, 85])
  const places = [...bytes.keys()].filter((at) => bytes[at] !== 0)
  const wrong: string[] = []
  for (let round = 0; round < times(2_000, 100); round++) {
    const [at, bit] = [random.pick(places), random.integer(8)]
    const answers = answersOf(folder, Buffer.from(bytes).fill(bytes[at]! ^ (1 << bit), at, at + 1))
    const [name] = [...answers].find(([name, answer]) => answer !== right.get(name)) ?? []
    if (name !== undefined) wrong.push(`byte ${at}, bit ${bit}: ${name}`)
  }
  expect(wrong).toEqual([])
})
