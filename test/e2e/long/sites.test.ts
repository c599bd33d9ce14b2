/** Real processes in network namespaces, with faults of packets. `test/support/sites/faults.ts` has the table. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { missingPrograms } from '../../checks/tools.ts'
import { FAULTS } from '../../support/sites/faults.ts'
import { FIREWALL_FAULTS } from '../../support/sites/firewall-faults.ts'
import { ALONE, runAlone } from '../../support/sites/run-alone.ts'

const RUN = join(import.meta.dirname, '../../support/sites/run.ts')

beforeAll(() => {
  const missing = [...missingPrograms('iproute2'), ...missingPrograms('socat')]
  if (missing.length > 0)
    throw new Error(`these tests need ${missing.join(' and ')}, which \`.ci/full sites\` installs`)
  const { status, stderr, error } = spawnSync('unshare', [...ALONE, 'ip', 'tuntap', 'add', 'mode', 'tun'])
  if (status === 0) return
  throw new Error(
    `these tests need the right to create namespaces and tun devices: run them as root on Linux (${error ?? stderr})`,
  )
})

test.each(Object.keys(FAULTS))(
  '[EL1, RG3, RG12, GU2] %s: writes go on, nothing is lost, and the network becomes whole',
  (fault) => run(fault),
)

test.each(Object.keys(FIREWALL_FAULTS))(
  '[RL1, RL2, RL5, RL6] %s: writes go on, a master fails over, and all catch up',
  (fault) => run(fault),
)

async function run(fault: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-sites-'))
  // A failed run keeps its folder with the logs. The error names it.
  const lines = await runAlone(RUN, fault, folder)
  const outcome = JSON.parse(lines.pop()!)
  expect(outcome, folder).toMatchObject({ verdict: 'true', findings: [], problems: [] })
  console.log([`${fault}: ${outcome.acknowledged} writes`, ...lines, `whole after ${outcome.wholeMs} ms`].join(', '))
  rmSync(folder, { recursive: true })
}
