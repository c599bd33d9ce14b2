import { join } from 'node:path'
import { expect } from 'vitest'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { SignedPlaces } from '../../../node-runtime/src/trial/local-network/cometbft/signatures.ts'
import type { Member } from './member.ts'

const PLAIN = ['v2', 'v3', 'v4'] as const

/** One validator of four. The others have their own signers. */
export function cometbftMember(program: string): Member {
  let chain: CometbftChain | undefined
  return {
    async prepare({ folder, nodes }) {
      const validators = {
        c1: nodes.map(({ node }) => node),
        ...Object.fromEntries(PLAIN.map((name) => [name, [name]])),
      }
      chain = await CometbftChain.create(join(folder, 'chain'), validators, undefined, program)
      for (const node of nodes) chain.giveTo(node)
      for (const name of PLAIN) chain.start(name)
    },
    begin: async () => undefined,
    takesPart: () => chain!.allVote('v2'),
    killChain: ({ dataFolder }) => killEngine(dataFolder),
    async isSound({ files }) {
      expect(await chain!.evidence('v2', await chain!.height('v2'))).toEqual([])
      const signed = new SignedPlaces(
        'c1',
        files.nodes.map(({ dataFolder }) => dataFolder),
      )
      signed.look()
      expect(signed.twice).toEqual([])
    },
    end: () => chain?.stop(),
  }
}
