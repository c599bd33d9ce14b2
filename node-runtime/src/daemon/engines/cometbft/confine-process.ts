/**
 * SH7: a program that hides some paths from itself with Linux's Landlock, and then becomes the chain's daemon. No
 * descendant can undo that, or read the memory of a process outside. Without a command, it only tests whether this works.
 * Arguments: a `Confinement` as JSON, then the command.
 */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, realpathSync, writeSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import { getSystemErrorName } from 'node:util'
import { loadKoffi, NO_KOFFI } from '../../../platform/program/koffi.ts'
import { withoutEnv } from './env-prefix.ts'

export interface Confinement {
  /** The files and folders that the daemon can neither read nor change. They need not exist yet. */
  readonly hidden: readonly string[]
  /** The daemon's own folder. */
  readonly home: string
  /** The folder in which it creates the socket for its signer. */
  readonly sockets: string
  /** Stays writable, also if a hidden path lies in it. */
  readonly temporary: string
}

/** The numbers of the system calls are the same on all processors. */
const [CREATE_RULESET, ADD_RULE, RESTRICT_SELF] = [444, 445, 446]
const [ASK_VERSION, PATH_BENEATH, PR_SET_NO_NEW_PRIVS, F_SETFD, O_PATH] = [1, 1, 38, 2, 0o10000000]
/** The bits of `LANDLOCK_ACCESS_FS_*`. Version 1 would forbid moving a file to another folder; version 3 adds `truncate`. */
const ACCESS = { execute: 1, write: 2, read: 4, list: 8, makeSocket: 512, truncate: 1 << 14, ofVersion2: (1 << 14) - 1 }
/** Keeps the daemon from sending signals to the node. */
const SCOPE_SIGNAL = { bit: 2, since: 6 }
const OF_FILES = ACCESS.execute | ACCESS.write | ACCESS.read | ACCESS.truncate

const koffi = loadKoffi() ?? fail(NO_KOFFI)
const libc = koffi.load(null)
const errorName = () => getSystemErrorName(-koffi.errno())
const setenv = libc.func('int setenv(const char *, const char *, int)')
const [rules, first, ...words] = process.argv.slice(2)
confine(JSON.parse(rules!))
if (first !== undefined) {
  // Set them only now: a variable such as LD_LIBRARY_PATH may name a folder that the daemon can write.
  const { variables, program, args } = withoutEnv(first, words)
  for (const [name, value] of Object.entries(variables)) setenv(name, value, 1)
  // Node has marked the standard streams to be closed.
  for (const stream of [0, 1, 2]) libc.func('int fcntl(int, int, int)')(stream, F_SETFD, 0)
  libc.func('int execvp(const char *, const char **)')(program, [program, ...args, null])
  fail(`${program} cannot be started: ${errorName()}`)
}

/** Landlock can only allow. So this allows everything beside the path from the root to each hidden file. */
function confine({ home, sockets, temporary, ...named }: Confinement): void {
  const syscall = libc.func('long syscall(long, long, long, long, long)')
  const withPointerFirst = libc.func('long syscall(long, void *, long, long)')
  const addRule = libc.func('long syscall(long, long, long, void *, long)')
  const checked = (result: number) => (result < 0 ? fail(`Landlock is not available: ${errorName()}`) : result)
  const version = checked(syscall(CREATE_RULESET, 0, 0, ASK_VERSION, 0))
  if (version < 2) fail('Landlock needs Linux 5.19 or later')
  const all = ACCESS.ofVersion2 | (version > 2 ? ACCESS.truncate : 0)
  const handled = BigUint64Array.from([all, 0, version < SCOPE_SIGNAL.since ? 0 : SCOPE_SIGNAL.bit], BigInt)
  const ruleset = checked(withPointerFirst(CREATE_RULESET, handled, handled.byteLength, 0))
  const allow = (path: string, access: number) => {
    const file = ifPossible(() => openSync(path, O_PATH))
    if (file === undefined) return
    const rule = Buffer.alloc(12)
    rule.writeUInt32LE(access & (fstatSync(file).isDirectory() ? all : OF_FILES))
    rule.writeInt32LE(file, 8)
    // The kernel refuses a rule for a file that Landlock does not guard, such as a namespace.
    addRule(ADD_RULE, ruleset, PATH_BENEATH, rule, 0)
    closeSync(file)
  }
  const hidden = named.hidden.map(realPath)
  const hasHidden = (folder: string) => hidden.find((path) => `${path}${sep}`.startsWith(join(folder, sep)))
  const inHome = hasHidden(realPath(home))
  if (inHome !== undefined) fail(`${inHome} lies in the daemon's own folder`)
  const allowBeside = (folder: string) => {
    for (const entry of ifPossible(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
      const path = join(folder, entry.name)
      // A link is judged by its target.
      if (entry.isSymbolicLink() || hidden.includes(path)) continue
      if (hasHidden(path) === undefined) allow(path, all)
      else allowBeside(path)
    }
  }
  allowBeside(sep)
  allow(home, all)
  allow(sockets, ACCESS.makeSocket)
  allow(temporary, all & ~(ACCESS.execute | ACCESS.read | ACCESS.list))
  // The daemon must also read its temporary files.
  if (hasHidden(realPath(temporary)) !== undefined) setenv('TMPDIR', home, 1)
  checked(libc.func('int prctl(int, long, long, long, long)')(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
  // This restricts only the calling thread, which is the one that `execvp` keeps.
  checked(syscall(RESTRICT_SELF, ruleset, 0, 0, 0))
}

function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path))
}

function ifPossible<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

function fail(why: string): never {
  writeSync(2, `${why}\n`)
  process.exit(1)
}
