/** What the sandbox of a node's systemd unit hides from the node, although its operator can reach it. */
import { existsSync, globSync, readFileSync, realpathSync } from 'node:fs'
import { basename, delimiter, dirname, join } from 'node:path'
import { shellWord } from '../text/shell-word.ts'

export interface Needs {
  readonly program: string
  /** The program writes there. */
  readonly folder: string
}

/** Where systemd looks for a program, whatever the PATH of a shell is. */
const UNIT_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin']
const HIDDEN = { ProtectHome: ['/home', '/root', '/run/user'], PrivateTmp: ['/tmp', '/var/tmp'] }
const ON = ['yes', 'true', 'on', '1', 'tmpfs']

/**
 * One sentence for each obstacle; none without a unit.
 * @param own the folder of the node, which is copied as a whole to where the unit can write
 * @param installed the folder with the units of this host
 */
export function outOfReach(
  own: string,
  { program, folder }: Needs,
  installed = '/etc/systemd/system',
): readonly string[] {
  const unit = [installed, own].map((place) => join(place, 'baton.service')).find(existsSync)
  if (unit === undefined) return []
  const files = [
    unit,
    ...globSync('baton.service.d/*.conf', { cwd: dirname(unit) })
      .sort()
      .map((name) => join(dirname(unit), name)),
  ]
  const text = files.map((file) => readFileSync(file, 'utf8')).join('\n')
  const values = (key: string) =>
    [...text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value]) => value!.trim())
  const paths = (...keys: string[]) => keys.flatMap(values).flatMap((list) => list.match(/\/[^\s:"]*/g) ?? [])
  const hiddenBy = (path: string) => {
    if (isIn(path, [real(own), ...paths('BindPaths', 'BindReadOnlyPaths')])) return undefined
    return Object.entries(HIDDEN).find(
      ([key, places]) => ON.includes(values(key).at(-1) ?? '') && isIn(path, places),
    )?.[0]
  }
  const found: string[] = []
  const unitPath = /PATH=([^\s"]*)/.exec(values('Environment').join(' '))?.[1]?.split(':') ?? UNIT_PATH
  const file = find(program, unitPath)
  const hidesProgram =
    file === undefined ? undefined : (hiddenBy(real(file)) ?? hiddenBy(join(real(dirname(file)), basename(file))))
  if (file === undefined || hidesProgram !== undefined) {
    const why =
      hidesProgram === undefined ? `does not find ${program}` : `cannot reach ${program}, because of ${hidesProgram}`
    const from = file ?? find(program, (process.env.PATH ?? '').split(delimiter)) ?? program
    const then = program.includes('/') ? `, and set engine.program = "${basename(program)}"` : ''
    found.push(`the systemd unit ${why}: install -m 755 ${shellWord(from)} /usr/local/bin/${then}`)
  }
  const hidesFolder = hiddenBy(real(folder))
  const state = values('StateDirectory').map((name) => join('/var/lib', name))
  if (hidesFolder !== undefined) {
    found.push(
      `the systemd unit cannot reach ${folder}, because of ${hidesFolder}: move it into the folder of the node`,
    )
  } else if (
    values('ProtectSystem').at(-1) === 'strict' &&
    !isIn(real(folder), [real(own), ...state, ...paths('ReadWritePaths', 'BindPaths')])
  ) {
    found.push(
      `the systemd unit cannot write to ${folder}, because of ProtectSystem: add ReadWritePaths=${real(folder)} to the unit`,
    )
  }
  return found
}

function find(program: string, folders: readonly string[]): string | undefined {
  return program.includes('/') ? program : folders.map((folder) => join(folder, program)).find(existsSync)
}

function real(path: string): string {
  return existsSync(path) ? realpathSync(path) : path
}

function isIn(path: string, folders: readonly string[]): boolean {
  return folders.some((folder) => `${path}/`.startsWith(join(folder, '/')))
}
