/** A small git repository with its own `.ci/full`, which runs the real runner under a lock of its own. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { HOLDER } from '../../checks/lock.ts'
import type { Part } from '../../checks/sections.ts'
import { ROOT } from '../../tidy/source-files.ts'

const RUNNER = join(ROOT, 'test/checks/full/check.ts')
export const PROGRAM = 'node-runtime/src/cli/main.ts'
export const MANIFEST = 'node-runtime/package.json'

/** A unit that logs its name and seed. It fails while a file `NAME.fails` exists, and waits while `NAME.waits` does. */
export const unitProgram = (name: string, uses = PROGRAM) => `import { appendFileSync, existsSync } from 'node:fs'
existsSync('${uses}')
appendFileSync('ran.log', '${name} ' + process.env.BATON_SEED + '\\n')
while (existsSync('${name}.waits')) await new Promise((resolve) => setTimeout(resolve, 20))
process.exitCode = existsSync('${name}.fails') ? 1 : 0\n`

export class SmallProject {
  readonly root = mkdtempSync(join(tmpdir(), 'baton-full-'))

  constructor(files: Readonly<Record<string, string>>, parts: readonly Part[] = [], unitMsMax = 50_000) {
    onTestFinished(() => rmSync(this.root, { recursive: true, force: true }))
    const base = {
      '.gitignore': 'node_modules\n',
      '.ci/full': '',
      [PROGRAM]: '1',
      [MANIFEST]: '{ "version": "1.0.0" }',
    }
    for (const [path, text] of Object.entries({ ...base, ...files })) this.write(path, text)
    execFileSync('sh', ['-c', 'git init --quiet && git add .'], { cwd: this.root })
    this.commit()
    symlinkSync(join(ROOT, 'node_modules'), join(this.root, 'node_modules'))
    const lock = { path: process.platform === 'linux' ? `\0${basename(this.root)}` : join(this.root, 'lock') }
    const project = JSON.stringify({ root: this.root, parts, unitMsMax, lock })
    const check = `(await import(${JSON.stringify(RUNNER)})).checkFull`
    this.write('full.mjs', `process.exitCode = await ${check}(process.argv.slice(2), ${project})`)
  }

  write(path: string, text = ''): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true })
    writeFileSync(join(this.root, path), text)
  }

  /** Commits the files that git knows. @returns the commit, as the results name it */
  commit(date = new Date()): string {
    const git = 'git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false'
    const script = `${git} commit --quiet --all --allow-empty --message change && git rev-parse HEAD`
    const env = { ...process.env, GIT_COMMITTER_DATE: date.toISOString() }
    return execFileSync('sh', ['-c', script], { cwd: this.root, env, encoding: 'utf8' }).slice(0, 8)
  }

  read(path: string): string {
    return existsSync(join(this.root, path)) ? readFileSync(join(this.root, path), 'utf8') : ''
  }

  remove(path: string): void {
    rmSync(join(this.root, path), { force: true })
  }

  /** The names of the units that have started, in their order. */
  ran(): string {
    return this.read('ran.log').replace(/ \w+\n/g, '')
  }

  start(args: readonly string[] = [], env: NodeJS.ProcessEnv = {}) {
    const { [HOLDER]: _holder, BATON_SEED: _seed, BATON_RELEASE: _release, ...inherited } = process.env
    const child = spawn(process.execPath, ['full.mjs', ...args], { cwd: this.root, env: { ...inherited, ...env } })
    onTestFinished(() => void child.kill())
    let said = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (said += bytes))
    const ended = once(child, 'close').then(([status]) => ({ status: status as number | null, said, ran: this.ran() }))
    return { child, ended, said: () => said }
  }

  /** `ran` has only the units of this call. */
  full(args: readonly string[] = [], env: NodeJS.ProcessEnv = {}) {
    this.remove('ran.log')
    return this.start(args, env).ended
  }
}
