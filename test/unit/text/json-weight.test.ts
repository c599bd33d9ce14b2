import { isJsonTooHeavy, listOf } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { expect, test } from 'vitest'
import { z } from 'zod'

const nested = (levels: number) => `${'['.repeat(levels)}${']'.repeat(levels)}`

test('[LM10] levels count outside of strings only, whatever a string escapes', () => {
  const tooDeep = nested(READ_LIMITS.jsonLevels + 1)
  expect([nested(READ_LIMITS.jsonLevels), tooDeep].map(isJsonTooHeavy)).toEqual([false, true])
  for (const text of ['', '\\', '"', '\\"', '\\\\', ']]]']) {
    expect(isJsonTooHeavy(JSON.stringify([`${text}${tooDeep}`])), text).toBe(false)
    expect(isJsonTooHeavy(`[${JSON.stringify(text)},${tooDeep}]`), text).toBe(true)
  }
})

test('[LM10] a full block of the smallest arguments is not too heavy', () => {
  const actions = [{ arguments: { list: Array(LIMITS.blockBytes).fill(0) } }]
  expect(isJsonTooHeavy(JSON.stringify({ blocks: [{ executed: [{ transaction: { actions } }] }] }))).toBe(false)
})

test('[LM10] the check of a list names its first wrong item, and no other', () => {
  const schema = listOf(z.object({ name: z.string().min(1) }))
  const { error } = schema.safeParse([{ name: 'a' }, { name: '' }, {}, 0])
  expect(error?.issues.map(({ path }) => path)).toEqual([[1, 'name']])
  expect(schema.parse([{ name: 'a', more: 1 }])).toEqual([{ name: 'a' }])
})
