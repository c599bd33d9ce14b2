import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { madeNetwork, TIMEOUT_MS } from './made-network.ts'
import { runBaton } from './run-baton.ts'

const inNetwork = madeNetwork()

test('[ID8] --free-places takes no lasting place unless it frees one', { timeout: TIMEOUT_MS }, async () => {
  const owner = ['--cluster', 'c1', '--owner-key', 'owners/c1.key.pem', '--reason', 'room']
  const change = (...more: string[]) => runBaton(['policy', 'change', ...owner, ...more], { cwd: inNetwork() })
  expect((await change('--free-places', '--out', 'none.jws')).stderr).toMatch(/no notice whose place can be/)
  expect(existsSync(inNetwork('none.jws'))).toBe(false)
  expect(await change('--switches-per-hour', '7', '--out', 'first.jws')).toMatchObject({ status: 0 })
  expect(await change('--free-places', '--owner-changes', 'first.jws', '--out', 'next.jws')).toMatchObject({
    status: 0,
  })
})
