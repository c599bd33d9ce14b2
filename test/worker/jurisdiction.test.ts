/** workerd has no jurisdictions, so the other directories only give an answer. test/e2e/long/jurisdiction.test.ts has whole deploys. */
import { createExecutionContext, runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import { expect, test } from 'vitest'
import { durableSql } from '../../worker/src/adapters/sql.ts'
import { createApp } from '../../worker/src/app.ts'
import { Usage } from '../../worker/src/metrics/usage.ts'
import { Jurisdiction } from '../../worker/src/objects/directory/jurisdiction.ts'
import { ORIGIN } from './test-node.ts'

const reset = () => Promise.reject(Object.assign(new Error('its code was updated'), { retryable: true }))
const settled = async () => 'settled'

test('[CP8] FIRST_JURISDICTION makes no second directory while the first one is being reset', async () => {
  await runInDurableObject(env.NETWORK_DIRECTORY.getByName('second'), async (_, { storage }) => {
    const own = new Jurisdiction(durableSql(storage, new Usage()), { FIRST_JURISDICTION: 'none' } as never)
    const beside = (name: string, use: () => Promise<string>) => own.check(() => new Map([[name, { use } as never]]))
    expect(await beside('eu', reset)).toMatchObject({ code: 'UNREACHABLE', why: expect.stringMatching(/updated$/) })
    expect(await beside('eu', settled)).toMatchObject({ code: 'CONFIG_INVALID' })
    expect(await beside('fedramp', reset)).toMatchObject({ ok: true })
  })
})

/** @param other what the directory of every other jurisdiction answers */
async function health(variables: { JURISDICTION: string; FIRST_JURISDICTION?: string }, other: () => Promise<string>) {
  let isMade = false
  const checkPlace = async () => {
    isMade = true
    return other === settled ? { ok: false, code: 'CONFIG_INVALID', why: 'moved' } : { ok: true }
  }
  const namespace = { getByName: () => ({ use: other, checkPlace }), jurisdiction: () => namespace }
  const bindings = { ...env, ...variables, NETWORK_DIRECTORY: namespace } as never
  const answer = await createApp().fetch(new Request(`${ORIGIN}/healthz`), bindings, createExecutionContext())
  const { location } = (await answer.json()) as { location?: string | null }
  return { status: answer.status, location, isMade }
}

test('[CP10] /healthz misses a hint only for a new network, and an earlier folder gets the earlier answer', async () => {
  const empty = async () => 'empty'
  const fresh = { JURISDICTION: 'eu', FIRST_JURISDICTION: 'eu' }
  expect(await health(fresh, empty)).toEqual({ status: 200, location: null, isMade: false })
  expect(await health({ JURISDICTION: '' }, empty)).toEqual({ status: 200, location: undefined, isMade: true })
})

test('[CP8] /healthz does not remember an outage as proof that the jurisdiction is right', async () => {
  const moved = { JURISDICTION: 'us', FIRST_JURISDICTION: 'none' }
  expect(await health(moved, reset)).toMatchObject({ status: 200, isMade: false })
  expect(await health(moved, settled)).toMatchObject({ status: 500 })
})
