/** The folder, the registries and the backup of a released `baton control-plane`, under the present commands and on real workerd. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { brokenLink } from '@baton/shared/core/mastership/registry/event-chain'
import { describe, expect, test } from 'vitest'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { askMasters, askRegistry } from '../../support/released/answers.ts'
import { runControlPlaneCommand } from '../../support/released/control-plane-command.ts'
import { ANSWERED, RELEASED, unpackPart } from '../../support/released/folders.ts'
import { filesIn } from '../../support/released/packed.ts'
import { isAtLeast, RELEASES } from '../../support/released/releases.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { runBaton } from '../cli/run-baton.ts'

/** Tables whose rows may never be changed or lost, whatever later versions add. */
const FINAL = ['grants', 'reshapes', 'notices', 'token_uses', 'events']

/** By database and table. */
function finalRowsIn(data: string): Record<string, readonly object[]> {
  const tables = filesIn(data)
    .filter((file) => file.endsWith('.sqlite'))
    .flatMap((file) => {
      using database = new DatabaseSync(join(data, file))
      const names = database.prepare('SELECT name FROM sqlite_schema').all()
      return FINAL.filter((table) => names.some(({ name }) => name === table)).map(
        (table) => [`${table} in ${file}`, database.prepare(`SELECT * FROM ${table}`).all()] as const,
      )
    })
  return Object.fromEntries(tables)
}

test('every release has its registries here, but 0.1.0, which had no `control-plane run`: test/worker/released.test.ts opens its tables', () => {
  expect(RELEASES.map(({ version }) => version)).toEqual(['0.1.0', ...ANSWERED.map(({ version }) => version)])
})

describe.each(ANSWERED)('the control plane of version $version', { timeout: 120_000 }, (release) => {
  test('[CP1] its folder is brought to this version, and keeps the files of its owner', async () => {
    const folder = unpackPart(release, 'control-plane', temporaryFolder())
    const own = () => ['wrangler.toml', 'genesis.json'].map((file) => readFileSync(join(folder, file), 'utf8'))
    const before = own()
    const { stdout, stderr } = await runBaton(['control-plane', 'write', folder, '--json'])
    expect(stderr.includes('invocation_logs = false')).toBe(release.version === '0.2.0')
    expect(/mode = "immediate".*\n.*cpu_ms = 30_000/.test(stderr), stderr).toBe(!isAtLeast(release, '0.5.0'))
    expect(JSON.parse(stdout), stderr).toEqual({
      folder,
      version: VERSION,
      written: ['index.js', 'baton.js', ...(release.rules < 4 ? ['site.txt'] : [])],
      site: null,
    })
    expect(own()).toEqual(before)
  })

  test.each(['control-plane/data', 'backup'])(
    '[CP3, CP4, RG11] what it has left in %s is served completely',
    async (part) => {
      const home = temporaryFolder()
      const [folder, keys] = [unpackPart(release, 'control-plane', home), unpackPart(release, 'keys', home)]
      const data = unpackPart(release, part, temporaryFolder())
      // From a copy, because reading merges the journals into the databases.
      const stored = finalRowsIn(unpackPart(release, part, temporaryFolder()))
      const url = `http://127.0.0.1:${(await freePorts(1))[0]}`
      const stop = await runControlPlaneCommand(
        url,
        folder,
        '--data',
        data,
        '--authority-key',
        join(keys, 'authority.key.json'),
      )
      try {
        const { network } = JSON.parse(readFileSync(join(folder, 'genesis.json'), 'utf8')) as { network: string }
        const networkUrl = `${url}/v1/networks/${network}`
        expect(await askMasters(networkUrl)).toMatchObject(release.masters)
        for (const [cluster, before] of Object.entries(release.registries)) {
          // The token of c1 is signed with an owner key that only a stored notice names.
          const token = readFileSync(join(keys, `${cluster}.token`), 'utf8')
          const { state, events } = await askRegistry(networkUrl, cluster, token)
          // RG8: a backup is frozen when it is first served, which is one change. It then vouches for no sync set, and signs no record.
          const { frozen, version } = state as { frozen: string | null; version: number }
          const was = before.state as { version: number; record?: string }
          const { record: _, ...unsigned } = was
          if (part === 'backup' && cluster === 'c1') expect(frozen).toMatch(/backup|copy/)
          expect(state).toMatchObject(
            part === 'backup' && frozen !== null ? { ...unsigned, frozen, version, recorded: null } : was,
          )
          expect(version - was.version).toBeOneOf([0, 1])
          const { own } = RELEASED.find(({ version, node }) => version === release.version && node === `${cluster}-n2`)!
          expect(state).toMatchObject({ epoch: own.token.epoch, master: `${cluster}-n2` })
          expect(events.slice(0, before.events.length)).toEqual(before.events)
          expect(brokenLink(sha256, events)).toBeNull()
        }
      } finally {
        await stop()
      }
      const served = finalRowsIn(data)
      for (const [table, rows] of Object.entries(stored))
        expect(served[table]?.slice(0, rows.length), table).toMatchObject(rows)
      const filled = Object.keys(stored).flatMap((table) => (stored[table]?.length ? table.split(' ', 1) : []))
      expect(new Set(filled)).toEqual(new Set(FINAL))
    },
  )
})
