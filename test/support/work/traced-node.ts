/**
 * Runs in place of the command `baton`. It becomes the real command under strace, which logs each sync and write, and with `count-timers.ts` preloaded.
 * With `-D`, the node keeps the id of this process, and strace ends when the node does.
 */
import { join } from 'node:path'

/** The counts of the releases are of the sources. A bundle would add the timers with which it compiles its takeover after the start. */
const SOURCES = join(import.meta.dirname, '../../../node-runtime/src/cli/main.ts')
const CALLS = 'fsync,fdatasync,write,writev,pwrite64,pwritev,pwritev2'
const strace = ['strace', '-D', '-f', '--seccomp-bpf', '-y', '-z', '-s0', '-e', `trace=${CALLS}`]
const node = [process.execPath, ...process.execArgv, '--import', join(import.meta.dirname, 'count-timers.ts')]
const log = `${process.env.BATON_TEST_COUNTS}.strace`

// `execve` does not search the PATH, and `env` does.
process.execve!('/usr/bin/env', ['env', ...strace, '-o', log, ...node, SOURCES, ...process.argv.slice(2)], process.env)
