/** `baton kubernetes prepare`: the init container of a validator's pod, whose image has no shell and no `cp`. */

import { cpSync, existsSync, globSync, readdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { COSMOVISOR_SEED } from '../../operator/kubernetes/node-files.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { printLines } from '../../platform/program/command-io.ts'
import { readText } from '../../platform/text/read-text.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'

/** Settings follow the Secret. Keys, genesis and sign state belong to the volume once it has them. @throws BatonError BAD_REQUEST, STORAGE_FAILED */
export function prepare(from: string, home: string): void {
  if (!existsSync(join(from, 'config')))
    throw new BatonError('BAD_REQUEST', `${from} is not the folder of a daemon: it has no config`)
  for (const part of ['config', 'data'].filter((name) => existsSync(join(from, name)))) {
    makeFolder(join(home, part), 0o700)
    for (const name of readdirSync(join(from, part))) {
      const target = join(home, part, name)
      if (existsSync(target) && !name.endsWith('.toml')) continue
      replaceFile(target, readText(join(from, part, name)), true)
      printLines(`wrote ${target}`)
    }
  }
  copyPrograms(COSMOVISOR_SEED, join(home, 'cosmovisor'))
}

/** Programs follow the image. The link `current`, and programs that the image no longer has, stay in the volume. @throws BatonError STORAGE_FAILED */
export function copyPrograms(from: string, to: string): void {
  for (const path of globSync('{genesis,upgrades/*}/*/*', { cwd: from })) {
    const target = join(to, path)
    makeFolder(dirname(target), 0o700)
    try {
      // The earlier copy has the mode of the image, which may be read-only.
      rmSync(target, { recursive: true, force: true })
      cpSync(join(from, path), target, { recursive: true, dereference: true })
    } catch (error) {
      throw new BatonError('STORAGE_FAILED', `${target} cannot be written: ${reasonOf(error)}`, { cause: error })
    }
    printLines(`wrote ${target}`)
  }
}
