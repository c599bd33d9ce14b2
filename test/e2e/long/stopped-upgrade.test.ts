/** The upgrade with all nodes stopped, from the stored folders of each release, and what an older program is told without it. Needs Linux, root and `ip`. */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { ANSWERED, RELEASED } from '../../support/released/folders.ts'
import { RELEASES, releasedPath } from '../../support/released/releases.ts'
import type { Started } from '../../support/released/start-stopped.ts'
import { programIn, unpack } from '../../support/released/unpack.ts'
import { ALONE } from '../../support/sites/run-alone.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'

const PROGRAM = join(import.meta.dirname, '../../support/released/start-stopped.ts')
const WRONG_CLOCK = import.meta.resolve('../../support/e2e/wrong-clock.ts')
const HOUR_MS = 3_600_000

test.each(RELEASES)(
  '[PV1] the stopped network of $version starts with all its data, and takes a write',
  async (release) => {
    // The stored certificates last one year, so all clocks are set to an hour after genesis.
    const { createdAt } = JSON.parse(readFileSync(releasedPath(release, 'c2-n2/genesis.json'), 'utf8'))
    const ahead = Date.parse(createdAt) + HOUR_MS - Date.now()
    const env = { ...process.env, NODE_OPTIONS: `--import=${WRONG_CLOCK}`, BATON_TEST_AHEAD_MS: `${ahead}` }
    const script = 'ip link set lo up && exec "$@"'
    const command = [...ALONE, 'sh', '-c', script, 'sh', process.execPath, PROGRAM, release.version, temporaryFolder()]
    const { stdout } = await promisify(execFile)('unshare', command, { env, timeout: 200_000, killSignal: 'SIGKILL' })

    const queries = ANSWERED.find(({ version }) => version === release.version)?.queries
    expect(JSON.parse(stdout) as Started).toMatchObject(
      RELEASED.filter(({ version }) => version === release.version).map(({ node, hash }) => ({
        status: {
          node,
          version: VERSION,
          rules: { version: release.rules },
          authority: { connected: queries !== undefined },
        },
        queries: { ...queries, 'record/upgraded': { value: 'written' } },
        hash,
        lacks: null,
      })),
    )
  },
)

test('[PV1] peers and control plane refuse a node of an earlier release, and name the way to upgrade', async () => {
  let program: string | undefined
  const network = await E2eNetwork.start({ clusters: [2], preset: 'metro', programOf: () => program })
  onTestFinished(() => network.stop())
  // The last release plays the older node: it offers only the versions below its newest.
  unpack(join(network.folder, 'released'))
  program = programIn(join(network.folder, 'released'))
  const lower = (_: string, range: string, max: string) => `${range}${Number(max) - 1}`
  writeFileSync(
    program,
    readFileSync(program, 'utf8').replace(/((?:PEER|CONTROL)_PROTOCOL=\{min:\d+,max:)(\d+)/g, lower),
  )
  await network.node('c1-n2').kill()
  network.start('c1-n2')

  const logOf = (node: string) => expect.poll(() => network.logOf(node), { timeout: 60_000 })
  await logOf('c1-n1').toMatch(/of the peer protocol[^"]*: upgrade [^"]*c1-n2\. [^"]*stop all nodes/)
  // The older node reads the versions of the control plane in its challenge, so this sentence is its own.
  await logOf('c1-n2').toMatch(/of the control protocol[^"]*: upgrade this node/)
  expect((await network.status('c1-n1'))?.peers.programs).toEqual({})
})
