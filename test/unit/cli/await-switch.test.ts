import { afterEach, expect, test, vi } from 'vitest'
import { awaitSwitch } from '../../../node-runtime/src/cli/operate/await-switch.ts'
import type { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'

const BEFORE = { master: 'c1-n1', generation: 0, epoch: 1, switchover: null, orders: [{}] }

afterEach(() => void vi.restoreAllMocks())

/** Waits at an arbiter that shows `state`, while each look at the clock takes 20 s. */
function waitAt(state: object, options: { to?: string } = {}): Promise<void> {
  let now = 0
  vi.spyOn(performance, 'now').mockImplementation(() => (now += 20_000))
  vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  const client = { status: async () => ({ state }) } as unknown as AuthorityClient
  return awaitSwitch(client, 'c1', BEFORE as never, options)
}

test('[CLI30] a switch that has not happened in time is an error', async () => {
  await expect(waitAt(BEFORE)).rejects.toMatchObject({
    code: 'NOT_ELECTABLE',
    remedy: expect.stringContaining('the request stays in force'),
  })
})

test('[CLI30] a switch to another node than the named one is an error', async () => {
  const after = { ...BEFORE, master: 'c1-n2', epoch: 2 }
  await expect(waitAt(after, { to: 'c1-n2' })).resolves.toBeUndefined()
  await expect(waitAt(after, { to: 'c1-n3' })).rejects.toThrow('c1-n2 has taken over, and not c1-n3')
})
