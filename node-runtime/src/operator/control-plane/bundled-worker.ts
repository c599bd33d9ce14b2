import { readFile } from 'node:fs/promises'
import { programFile } from '../../platform/program/entry.ts'

/** The Worker as the text of one JavaScript file. */
export function bundledWorker(): Promise<string> {
  return readFile(programFile('authentication-node.js'), 'utf8')
}
