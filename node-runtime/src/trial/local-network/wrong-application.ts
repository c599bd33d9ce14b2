/** Makes a node compute wrong results, and corrects it again. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { lockForAside, setDatabaseAside } from '../../daemon/store/set-aside.ts'
import type { NodeFiles } from '../../operator/network/init.ts'

const FILE = 'faulty-application.mjs'
const FLAG = 'wrong'

/** Call before the first start of the node. The faulty application is correct until `makeWrong` is called. */
export function installFaultyApplication({ folder, configFile }: NodeFiles): void {
  copyFileSync(join(import.meta.dirname, FILE), join(folder, FILE))
  writeFileSync(configFile, `application = "./${FILE}"\n${readFileSync(configFile, 'utf8')}`)
}

/** The same for a network with an agreed module. @returns the environment that the node needs */
export function preloadFaultyApplication(folder: string): Readonly<Record<string, string>> {
  copyFileSync(join(import.meta.dirname, FILE), join(folder, FILE))
  return { NODE_OPTIONS: `--import=${pathToFileURL(join(folder, FILE))}?preload` }
}

export function makeWrong({ folder }: NodeFiles): void {
  writeFileSync(join(folder, FLAG), '')
}

/** Call while the node is stopped. Corrects the application and moves the database aside, as `baton rebuild` does. */
export function putRight({ folder, dataFolder }: NodeFiles): void {
  rmSync(join(folder, FLAG), { force: true })
  using _held = { [Symbol.dispose]: lockForAside(dataFolder).release }
  setDatabaseAside(dataFolder, new Date())
}
