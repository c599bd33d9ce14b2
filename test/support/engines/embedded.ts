import { expect } from 'vitest'
import { NOTHING_WRONG, SteadyLoad } from '../e2e/load.ts'
import type { Member } from './member.ts'

/** Baton's own chain. */
export function embeddedMember(): Member {
  let load: SteadyLoad
  return {
    prepare: async () => undefined,
    async begin(network) {
      load = await SteadyLoad.start(network, { perSecond: 20 })
    },
    async takesPart() {
      await load.more(10, 60_000)
    },
    killChain: null,
    async isSound() {
      expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    },
    end: () => undefined,
  }
}
