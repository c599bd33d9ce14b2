/** What a new user waits for, in a fresh copy of the last commit and in one of the last release. The two take turns. It needs the history of the repository. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { E2eNetwork } from '../support/e2e/network.ts'
import { RELEASES } from '../support/released/releases.ts'
import { ROOT } from '../tidy/source-files.ts'
import type { Row } from './rows.ts'
import { quantile } from './statistics.ts'

/** Seconds of each run, by what was measured: of the last commit, and of the release. */
export type FirstRunFigures = Record<string, [number[], number[]]>

const RELEASE = RELEASES.at(-1)!
const STATUS_CALLS = 15

export async function measureFirstRun(runs: number): Promise<FirstRunFigures> {
  const figures: FirstRunFigures = {}
  const note = (what: string, side: number, seconds: number) => {
    figures[what] ??= [[], []]
    figures[what][side]!.push(seconds)
  }
  const folders = [0, 1].map(() => mkdtempSync(join(tmpdir(), 'baton-first-run-')))
  try {
    for (const [side, commit] of ['HEAD', RELEASE.commit].entries())
      await shell(folders[side]!, `git clone -q "$1" . && git checkout -q ${commit} && npm ci`, ROOT)
    for (let run = 0; run < runs; run++) {
      for (const [side, folder] of folders.entries()) {
        const { seconds, untilFailover } = await timeNpm(folder, ['start', '--', '--once'])
        note('`npm start -- --once`', side, seconds)
        note('until the first failover is shown', side, untilFailover)
      }
      for (const [side, folder] of folders.entries())
        note('`npm test`', side, (await timeNpm(folder, ['test'])).seconds)
    }
    for (const folder of folders)
      await shell(
        folder,
        `"$1" -e "import('./node-runtime/scripts/bundle.ts').then((m) => m.bundlePackage(path.resolve('node-runtime/dist')))"`,
        process.execPath,
      )
    const network = await E2eNetwork.start({ clusters: [2, 2], preset: 'wan' })
    try {
      for (let call = 0; call < STATUS_CALLS; call++) {
        for (const [side, folder] of folders.entries())
          note('processor time of `baton status`', side, await timeStatus(folder, network.files.nodes[0]!.apiAddress))
      }
    } finally {
      await network.stop()
    }
    return figures
  } finally {
    for (const folder of folders) rmSync(folder, { recursive: true, force: true })
  }
}

export function firstRunRows(figures: FirstRunFigures): Row[] {
  return Object.entries(figures).map(([what, sides]) => {
    const [now, then] = sides.map((all) => quantile(all, 0.5)) as [number, number]
    return {
      what,
      measured: `${now.toPrecision(3)} s; ${RELEASE.version}: ${then.toPrecision(3)} s; ratio ${(now / then).toFixed(2)}`,
    }
  })
}

function shell(cwd: string, script: string, ...args: string[]) {
  return promisify(execFile)('bash', ['-ec', script, 'bash', ...args], { cwd })
}

/** The time is NaN if the command has ended early. A demo that gives a verdict has not, whatever the verdict is. */
async function timeNpm(cwd: string, args: readonly string[]) {
  const began = performance.now()
  const passed = () => (performance.now() - began) / 1_000
  const npm = spawn('npm', args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  const failovers: number[] = []
  let hasVerdict = false
  createInterface({ input: npm.stdout }).on('line', (line) => {
    if (line.includes('has a new master')) failovers.push(passed())
    hasVerdict ||= line.startsWith('verdict: ')
  })
  const [status] = await once(npm, 'close')
  console.log(`npm ${args.join(' ')} in ${cwd}: status ${status} after ${passed().toFixed(0)} s`)
  return { seconds: status === 0 || hasVerdict ? passed() : Number.NaN, untilFailover: failovers[0] ?? Number.NaN }
}

async function timeStatus(folder: string, address: string): Promise<number> {
  const script = 'LC_ALL=C TIMEFORMAT="%U %S"; time "$1" node-runtime/dist/baton.js status --url "$2"'
  const { stderr } = await shell(folder, script, process.execPath, address)
  return stderr.split(' ').reduce((sum, part) => sum + Number(part), 0)
}
