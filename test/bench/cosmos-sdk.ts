/** Measures the blocks of 1 s that the slashing module of the Cosmos SDK counts as missed, for a validator with shares. */
import { SdkChain } from '../support/engines/sdk-chain.ts'

export async function measureCosmosSdk(runs: number): Promise<Record<'switchover' | 'kill', number[]>> {
  const sdk = new SdkChain()
  const [switchover, kill]: [number[], number[]] = [[], []]
  try {
    await sdk.found()
    await sdk.startCluster()
    await sdk.missedBy(() => sdk.adopt())
    while (kill.length < runs) {
      const first = await sdk.master()
      switchover.push(await sdk.missedBy(() => sdk.switchFrom(first)))
      const second = await sdk.master()
      kill.push(await sdk.missedBy(() => sdk.lose(second)))
      second.start()
    }
    return { switchover, kill }
  } finally {
    await sdk.stop()
  }
}
