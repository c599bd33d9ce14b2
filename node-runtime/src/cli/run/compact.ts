/** `baton compact`: makes the database of a stopped node as small as its data. */

import { configBeforeStart } from '../../daemon/load-config.ts'
import { compactDatabase } from '../../daemon/store/compact-database.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { sizeText } from '../../platform/text/size.ts'
import type { Options } from './commands.ts'

/** @throws BatonError CONFIG_INVALID; as `compactDatabase` */
export function compact({ config: file, json }: Options['compact']): void {
  const { node, dataFolder } = configBeforeStart(file)
  const { before, after } = compactDatabase(dataFolder)
  if (json) printJson({ node, before, after })
  else print(`The database of ${node} had ${sizeText(before)}, and has ${sizeText(after)} now.`)
}
