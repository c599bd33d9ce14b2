/** Node reads only the memory limit of the process's own cgroup, but the kernel also enforces those above it, such as that of a systemd slice. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** @returns the smallest of those limits in bytes, or Infinity */
export function sharedLimit(root = '/'): number {
  const groups = textOf(join(root, 'proc/self/cgroup'))
  // A host that mounts both versions has the memory controller in the first.
  const v1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(\/.*)$/m.exec(groups)?.[1]
  const files = v1 === undefined ? ['memory.max', 'memory.high'] : ['memory.limit_in_bytes']
  const mount = join(root, 'sys/fs/cgroup', v1 === undefined ? '' : 'memory')
  const limits: number[] = []
  for (let group = v1 ?? /^0::(\/.*)$/m.exec(groups)?.[1] ?? '/'; group !== '/';) {
    group = dirname(group)
    for (const file of files) limits.push(Number(textOf(join(mount, group, file))))
  }
  // Neither `max` nor a missing file is a positive number.
  return Math.min(...limits.filter((bytes) => bytes > 0))
}

/** Empty on another system than Linux, and where a container hides the file. */
function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}
