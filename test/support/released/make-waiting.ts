/** The part of `make-data.ts` with two control planes that wait for a node: one has it fenced, and one has never heard it. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../e2e/network.ts'
import { askArbiter, operate } from '../e2e/operator.ts'
import { keepAuthority } from './kept-authority.ts'
import { WAIT_MS_MAX } from './make-commands.ts'

const [FOUNDER, ABSENT] = ['c1-n1', 'c1-n2']

/** @param without as for `packFolder` */
export async function keepWaiting(out: string, without: RegExp): Promise<void> {
  const network = await E2eNetwork.start({ clusters: [2], preset: 'metro' })
  try {
    await Promise.all(network.nodes.map((node) => node.kill()))
    const { status, errors } = await operate(network, 'c1', 'fence', ABSENT, '--yes')
    if (status !== 0) throw new Error(errors)
    await keepAuthority(network, join(out, 'fenced'), without)

    rmSync(join(network.files.folder, 'authority/state'), { recursive: true })
    rmSync(network.node(FOUNDER).files.dataFolder, { recursive: true })
    await network.startAuthority()
    network.start(FOUNDER)
    await waitFor('the founder', WAIT_MS_MAX, async () => {
      const { awaited } = await askArbiter(network, 'c1', (arbiter) => arbiter.status('c1'))
      return awaited?.includes(ABSENT)
    })
    await keepAuthority(network, join(out, 'unfounded'), without)
  } finally {
    await network.stop()
  }
}
