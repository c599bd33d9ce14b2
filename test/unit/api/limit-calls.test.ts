import { expect, test } from 'vitest'
import type { MainThread } from '../../../node-runtime/src/api/main-thread.ts'
import { limitCalls } from '../../../node-runtime/src/api/server.ts'

test('[API16] while the main thread hangs, only so many questions wait for it', async () => {
  const answer = Promise.withResolvers<null>()
  let asked = 0
  function master() {
    asked++
    return answer.promise
  }
  const mainThread = limitCalls({ master } as unknown as MainThread, 2)
  const open = [mainThread.master(), mainThread.master()]
  await expect(mainThread.master()).rejects.toMatchObject({ code: 'BUSY' })
  expect(asked).toBe(2)
  answer.resolve(null)
  await Promise.all(open)
  expect(await mainThread.master()).toBeNull()
})

test('[LM3] the questions of one address leave room for those of another', async () => {
  const answer = Promise.withResolvers<boolean>()
  const mainThread = limitCalls({ waits: () => answer.promise } as unknown as MainThread, 32)
  const ask = (source: string) => mainThread.waits(source, '' as never)
  const open = Array.from({ length: 32 }, () => ask('a'))
  await expect(ask('a')).rejects.toMatchObject({ code: 'BUSY' })
  open.push(ask('b'))
  answer.resolve(true)
  expect(await Promise.all(open)).toHaveLength(33)
})
