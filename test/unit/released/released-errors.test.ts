/** What is stored about faults from 0.5.0 on: the errors that an arbiter has counted, and how the last processes of a node have ended. */
import { memoryOf } from '@baton/shared/core/mastership/registry/planner/memory'
import { assert, describe, expect, onTestFinished, test } from 'vitest'
import {
  lastFailedStart,
  lastHang,
  takeCleanStop,
  takeDeaths,
} from '../../../node-runtime/src/daemon/host/last-ends.ts'
import { unpackPart, WITH_FAULTS } from '../../support/released/folders.ts'
import { askKeptAuthority } from '../../support/released/kept-authority.ts'
import { openSeatStore } from '../../support/seat-store.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const OF_SLOW_MASTER = {
  errors: [{ node: 'c1-n1', from: 'standby', counts: { 'late-votes': 3 } }],
  failures: [{ node: 'c1-n1', times: 1 }],
}

describe.each(WITH_FAULTS)('version $version', { timeout: 60_000 }, (release) => {
  const unpack = (part: string) => unpackPart(release, part, temporaryFolder())

  test('[PL4] its control plane remembers the errors of a replaced master', async () => {
    const state = release.errors.authority
    expect(state).toMatchObject(OF_SLOW_MASTER)
    expect(await askKeptAuthority(unpack('errors/authority'), 'clusters/c1')).toMatchObject({ state })
  })

  test('[PL4] its arbiter node remembers them too, and the trial of the new master', () => {
    const seat = openSeatStore({ folder: unpack('errors/seat'), injectFsyncMs: 0, onCommit: () => {} })
    onTestFinished(() => seat.close())
    const registry = seat.load().accepted?.value.registry
    assert(registry?.status === 'founded')
    expect(release.errors.seat).toMatchObject(OF_SLOW_MASTER)
    expect(memoryOf(registry)).toMatchObject({ ...release.errors.seat, trial: { node: registry.master } })
  })

  test('[HO6] its notes of deaths in a module, of a hang, of a failed start and of a clean stop are read', () => {
    const folder = unpack('ends')
    const read = { deaths: takeDeaths(folder).all, hang: lastHang(folder), failedStart: lastFailedStart(folder) }
    const { cleanStop = { at: 0, failing: [] }, ...ends } = release.ends
    expect(read).toEqual(ends)
    expect(takeCleanStop(folder)).toEqual(cleanStop)
  })
})
