import { existsSync, mkdirSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * Makes a folder and its missing parents. Node's `recursive` tries again without end where an existing folder answers "no such file", as /proc and a
 * removed working directory do.
 * @returns false if it was there @throws the error of the file system
 */
export function makeFolder(path: string, mode = 0o777): boolean {
  const parent = dirname(path)
  if (parent !== path && !existsSync(parent)) makeFolder(parent, mode)
  try {
    mkdirSync(path, { mode })
    return true
  } catch (error) {
    if (existsSync(path) && statSync(path).isDirectory()) return false
    throw error
  }
}
