/**
 * Ends processes that a killed command leaves behind. A frozen node (SIGSTOP) does not notice that its standard input has closed, and workerd does
 * not check it. So a shell that outlives the command kills all registered processes when its own input ends.
 */
import { type ChildProcess, spawn } from 'node:child_process'

/** Reads lines `+pid` and `-pid`, and kills the remaining processes at the end of input. Uses only builtins, so it starts in a millisecond. */
const SCRIPT = `
trap '' INT TERM HUP QUIT USR1 USR2
pids=' '
while read -r line; do
  pid="\${line#?}"
  case "$line" in
    +*) pids="$pids$pid " ;;
    -*) case "$pids" in *" $pid "*) pids="\${pids%% $pid *} \${pids#* $pid }" ;; esac ;;
  esac
done
for pid in $pids; do kill -9 "$pid" 2>/dev/null; done
[ -z "$1" ] || { sleep 1; rm -rf -- "$1"; }
`

export class Watchdog {
  #shell: ChildProcess | undefined

  /** @param folder is deleted at the end too */
  start(folder = ''): void {
    if (process.platform === 'win32') return
    // A separate session, so that a closed terminal or Ctrl-C does not end it too early.
    this.#shell = spawn('/bin/sh', ['-c', SCRIPT, 'sh', folder], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    })
    this.#shell.on('error', () => undefined)
    this.#shell.stdin?.on('error', () => undefined)
    this.#shell.unref()
  }

  /** @param pid negative for a process group */
  watch(pid: number): void {
    this.#tell(`+${pid}\n`)
  }

  /** Call when the process has ended, because another process may get its id. */
  forget(pid: number): void {
    this.#tell(`-${pid}\n`)
  }

  /** Closes the input of the shell, which then kills the registered processes and ends. */
  stop(): void {
    this.#shell?.stdin?.end()
    this.#shell = undefined
  }

  #tell(line: string): void {
    if (this.#shell?.stdin?.writable) this.#shell.stdin.write(line)
  }
}
