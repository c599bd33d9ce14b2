/** Runs a program under `strace`, and tells from its calls what a power cut can leave of the database at each moment. SQLite's own calls count too. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'

const SECTOR = 512
const CALLS = 'write,pwrite64,pwritev,ftruncate,fsync,fdatasync,unlink'

/** Each call appears twice: without a result when it begins, and with it. */
export interface Call {
  readonly thread: number
  readonly name: string
  /** Of the database, or `stdout`. */
  readonly file: string
  readonly bytes: Buffer
  /** The last argument: an offset, or a length. */
  readonly number: number
  readonly result: number | null
}

/** @param fault for `strace -e inject=`, which counts the calls of each thread by themselves */
export function traceCalls(command: readonly string[], into: string, fault: string | null): readonly Call[] {
  const options = ['-f', '--seccomp-bpf', '-y', '-xx', '-s', '1000000', '-e', `trace=${CALLS}`, '-o', into]
  const faults = fault === null ? [] : ['-e', `inject=${fault}`]
  const run = spawnSync('strace', [...options, ...faults, ...command], { encoding: 'utf8', timeout: 100_000 })
  if (run.error !== undefined) throw new Error(`this test needs strace: ${run.error.message}`)
  if (run.stderr !== '') throw new Error(run.stderr)
  const begun = new Map<number, Call>()
  const calls: Call[] = []
  for (const line of readFileSync(into, 'latin1').split('\n')) {
    const thread = Number.parseInt(line, 10)
    const call = begunCall(thread, line)
    if (call !== null) calls.push(begun.set(thread, call).get(thread)!)
    const result = /\) += (-?\d+)/.exec(line.slice(-100))?.[1]
    if (result === undefined || !begun.has(thread)) continue
    calls.push({ ...begun.get(thread)!, result: Number(result) })
    begun.delete(thread)
  }
  return calls
}

function begunCall(thread: number, line: string): Call | null {
  const [, name, descriptor, path] = /^\d+ +(\w+)\((\d*)[<"]([\\x\da-f]*)/.exec(line) ?? []
  if (name === undefined) return null
  const bytesOf = (text: string) => Buffer.from(text.replaceAll('\\x', ''), 'hex')
  const file = descriptor === '1' ? 'stdout' : basename(bytesOf(path!).toString())
  // The index of the journal is made anew after a power cut.
  if (!/^(stdout|node\.db(-(?!shm).*)?)$/.test(file)) return null
  const bytes = Buffer.concat(line.split('"').flatMap((part, at) => (at % 2 === 1 ? [bytesOf(part)] : [])))
  const number = Number(/, (\d+)(\)| <unfinished)/.exec(line.slice(-100))?.[1])
  return { thread, name, file, bytes, number, result: null }
}

interface DiskFile {
  synced: Buffer
  /** Writes and truncations since, in order. */
  unsynced: Call[]
}

export class TracedDisk {
  readonly #files = new Map<string, DiskFile>()
  /** By thread: what its running sync covers. */
  readonly #syncing = new Map<number, readonly Call[]>()

  take(call: Call): void {
    const { name, thread, result } = call
    const file = this.#files.get(call.file) ?? { synced: Buffer.alloc(0), unsynced: [] }
    this.#files.set(call.file, file)
    if (name === 'unlink') this.#files.delete(call.file)
    else if (!name.endsWith('sync')) {
      if (result !== null && result >= 0) file.unsynced.push(call)
    } else if (result === null) this.#syncing.set(thread, [...file.unsynced])
    else {
      const covered = file.unsynced.filter((one) => this.#syncing.get(thread)!.includes(one))
      // What a failed sync has covered is lost, although the kernel goes on showing it.
      if (result === 0) file.synced = changed(file.synced, covered, () => true)
      file.unsynced = file.unsynced.filter((one) => !covered.includes(one))
    }
  }

  /** @param arrives for a file: whether the next sector or truncation that was not synced has reached the disk */
  cutInto(folder: string, arrives: () => () => boolean): void {
    rmSync(folder, { recursive: true, force: true })
    mkdirSync(folder)
    for (const [name, { synced, unsynced }] of this.#files) {
      writeFileSync(join(folder, name), changed(synced, unsynced, arrives()))
    }
  }
}

function changed(before: Buffer, calls: readonly Call[], arrives: () => boolean): Buffer {
  let file = Buffer.from(before)
  for (const { name, bytes, number, result } of calls) {
    if (name === 'ftruncate') {
      if (arrives()) file = Buffer.concat([file], number)
      continue
    }
    for (let at = number, end = at; at < number + result!; at = end) {
      end = Math.min(number + result!, at - (at % SECTOR) + SECTOR)
      if (!arrives()) continue
      if (end > file.length) file = Buffer.concat([file], end)
      bytes.copy(file, at, at - number, end - number)
    }
  }
  return file
}
