import type { QueryView } from '@baton/shared/core/chain/application'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { expect, test } from 'vitest'
import { ALICE, BOB, C1, MEMBERS, OWNER1, OWNERS, Scene } from './scene.ts'

const application = new RecordsAndTransfers({
  rules: 2,
  clusters: MEMBERS.map((cluster, i) => ({ cluster, ownerKeys: [OWNERS[i]!] })) as never,
})

test('each query about version 2 names the entry of the state that proves its answer', () => {
  const scene = new Scene()
  const { id } = scene.send(ALICE, {
    kind: 'propose',
    until: 90 as never,
    actions: [{ kind: 'give', key: 'a', writers: { parties: [ALICE], threshold: 1 } }],
  })
  expect(id).toMatch(/^[0-9a-f]{64}$/)
  scene.send(BOB, { kind: 'put', key: 'a', value: '' }, { kind: 'countersign', key: 'a', version: 1 })
  scene.send(OWNER1, { kind: 'reserve', namespace: 'c1', member: C1 }, { kind: 'asset', asset: 'c1/eur', limit: 9 })
  scene.send(
    OWNER1,
    { kind: 'issue', asset: 'c1/eur', to: BOB, amount: 5 },
    { kind: 'admit', member: C1, key: BOB, agent: false },
  )
  const answers = {
    'asset/c1/eur': { limit: 9, issued: 5 },
    [`balance/${BOB}/c1/eur`]: 5,
    'signatures/a': { version: 1, keys: [BOB] },
    [`key/${BOB}`]: [{ member: C1, agent: false }],
    'namespace/c1': C1,
    'setting/unknown-keys': 1,
  }
  for (const [path, value] of Object.entries(answers)) {
    const answer = application.query(path, scene.view as QueryView)
    expect(answer, path).toMatchObject({ ok: true, value })
    const { key } = answer as { key: string }
    // A setting that was never changed has no entry.
    expect(scene.state.has(key), path).toBe(path !== 'setting/unknown-keys')
  }
  for (const path of ['balance/x/c1/eur', 'proposal/1', 'key/x', 'setting/x', 'nothing/x']) {
    expect(application.query(path, scene.view as QueryView), path).toMatchObject({ code: 'BAD_REQUEST' })
  }
})
