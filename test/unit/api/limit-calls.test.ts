import { expect, test } from 'vitest'
import { limitCalls } from '../../../node-runtime/src/api/limit-calls.ts'
import type { Office } from '../../../node-runtime/src/api/office.ts'

test('[API16] while the office hangs, only so many questions wait for it', async () => {
  const answer = Promise.withResolvers<null>()
  let asked = 0
  function master() {
    asked++
    return answer.promise
  }
  const office = limitCalls({ master } as unknown as Office, 2)
  const open = [office.master(), office.master()]
  await expect(office.master()).rejects.toMatchObject({ code: 'BUSY' })
  expect(asked).toBe(2)
  answer.resolve(null)
  await Promise.all(open)
  expect(await office.master()).toBeNull()
})
