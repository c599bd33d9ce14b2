/** The part of `make-data.ts` in which a standby repairs a wrong result, and then gives its promise to an empty control plane. */
import { rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { wrongDatabases } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { installFaultyApplication, makeWrong } from '../../../node-runtime/src/trial/local-network/wrong-application.ts'
import { acknowledgedHeight } from '../e2e/load.ts'
import { E2eNetwork } from '../e2e/network.ts'
import { askArbiter, operate } from '../e2e/operator.ts'
import type { RepairAnswers } from './answers.ts'
import { keepAuthority } from './kept-authority.ts'
import { stopNode, WAIT_MS_MAX } from './make-commands.ts'
import { packFolder } from './packed.ts'

const [KEPT, OTHER] = ['c1-n2', 'c2-n1']

/** @param without as for `packFolder` */
export async function keepRepair(out: string, without: RegExp): Promise<RepairAnswers['repaired']> {
  const network = await E2eNetwork.start({
    clusters: [2, 1],
    preset: 'metro',
    prepare: ({ nodes }) => installFaultyApplication(nodes.find(({ node }) => node === KEPT)!),
  })
  try {
    const { folder, dataFolder } = network.node(KEPT).files
    const wrongAt = await repair(network)
    const { status, errors } = await operate(network, 'c1', 'pause', 'c1', '--for', '10m', '--reason', 'a test')
    if (status !== 0) throw new Error(errors)
    await restoreControlPlane(network)
    await stopNode(network, KEPT)
    await keepAuthority(network, join(out, 'authority'), without)
    packFolder(folder, join(out, KEPT), without)

    const store = openSqliteStore({ folder: dataFolder })
    const { promised, view } = store.load()
    store.close()
    return { wrongAt, evidence: basename(wrongDatabases(dataFolder)[0]!), promised: promised!, view: view! }
  } finally {
    await network.stop()
  }
}

/** @returns the height of the wrong result */
async function repair(network: E2eNetwork): Promise<number> {
  const { files } = network.node(KEPT)
  const untilAlert = (code: string) =>
    waitFor(code, WAIT_MS_MAX, () =>
      network.events(KEPT).some((one) => one.event === 'alert-raised' && one.code === code),
    )
  makeWrong(files)
  const height = await acknowledgedHeight(network, [OTHER])
  await acknowledgedHeight(network, [OTHER])
  await untilAlert('differs-from-network')
  rmSync(join(files.folder, 'wrong'))
  await untilAlert('state-repaired')
  await network.whole(WAIT_MS_MAX)
  return height
}

async function restoreControlPlane(network: E2eNetwork): Promise<void> {
  await network.killAuthority()
  rmSync(join(network.files.folder, 'authority/state'), { recursive: true })
  await network.startAuthority()
  await waitFor('the restore', WAIT_MS_MAX, async () => {
    const { state } = await askArbiter(network, 'c1', (arbiter) => arbiter.status('c1'))
    return state?.frozen === null && state.generation === 1
  })
  await network.whole(WAIT_MS_MAX)
  await acknowledgedHeight(network, [OTHER])
  await network.agreed()
}
