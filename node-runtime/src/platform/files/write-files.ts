import { constants, copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { makeFolder } from './make-folder.ts'
import { isTaken, notWritten, PartialOutput, refuseExisting } from './whole-output.ts'

export interface FileToWrite {
  /** Relative to the folder. */
  readonly path: string
  readonly content: string
  /** Mode 0600; everything else is 0644. */
  readonly secret?: boolean
  /** Of its folder, if that is new. Default: 0755. */
  readonly folderMode?: number
}

/** For a file that may be too large for a text. */
export interface FileToCopy {
  readonly path: string
  readonly copyOf: string
}

export type NewFile = FileToWrite | FileToCopy

/** Mode 0600 when `secret`. @throws BatonError CONFIG_INVALID when the file exists, STORAGE_FAILED */
export function writeNewFile(file: string, content: string, secret = false): void {
  writeNew(dirname(resolve(file)), [{ path: basename(file), content, secret }], file)
}

/**
 * Writes all of these new files, or none (BK5).
 * @throws BatonError CONFIG_INVALID naming a file that exists, STORAGE_FAILED
 */
export function writeNewFiles(folder: string, files: readonly NewFile[]): void {
  const whole = resolve(folder)
  const within = files.map((file) => ({ ...file, path: join(basename(whole), file.path) }))
  writeNew(dirname(whole), within, folder)
}

/**
 * A new folder that only its owner can read, with all that `fill` writes, or no folder (BK5).
 * @throws BatonError CONFIG_INVALID when it exists, STORAGE_FAILED, and the coded errors of `fill`
 */
export async function writeNewFolder<Filled>(folder: string, fill: (path: string) => Promise<Filled>): Promise<Filled> {
  refuseExisting(folder)
  const output = new PartialOutput(folder)
  const discard = () => output.discard()
  process.once('exit', discard)
  try {
    makeFolder(dirname(output.path))
    mkdirSync(output.path, { mode: 0o700 })
    const filled = await fill(output.path)
    output.finish()
    return filled
  } catch (error) {
    discard()
    throw notWritten(folder, error)
  } finally {
    process.off('exit', discard)
  }
}

function writeNew(parent: string, files: readonly NewFile[], name: string): void {
  for (const { path } of files) refuseExisting(join(parent, path))
  const outputs = new Map<string, PartialOutput>()
  const finished: string[] = []
  try {
    makeFolder(parent, 0o755)
    for (const file of files) {
      const path = join(parent, file.path)
      const top = firstMissing(path)
      const output = outputs.get(top) ?? new PartialOutput(top)
      outputs.set(top, output)
      write(join(output.path, relative(top, path)), file)
    }
    for (const output of outputs.values()) {
      output.finish()
      finished.push(output.target)
    }
  } catch (error) {
    for (const output of outputs.values()) output.discard()
    for (const path of finished) rmSync(path, { recursive: true, force: true })
    throw notWritten(name, error)
  }
}

/** A new folder appears at once, with all that is in it. */
function firstMissing(path: string): string {
  return isTaken(dirname(path)) ? path : firstMissing(dirname(path))
}

function write(path: string, file: NewFile): void {
  makeFolder(dirname(dirname(path)), 0o755)
  makeFolder(dirname(path), ('folderMode' in file && file.folderMode) || 0o755)
  if ('copyOf' in file) copyFileSync(file.copyOf, path, constants.COPYFILE_EXCL)
  else writeFileSync(path, file.content, { mode: file.secret === true ? 0o600 : 0o644, flag: 'wx' })
}
