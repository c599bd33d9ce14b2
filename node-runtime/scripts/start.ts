/** `npm start`: the `baton` command of this checkout, from its bundle. */
import { pathToFileURL } from 'node:url'
import { batonScript } from '../src/platform/program/entry.ts'

await import(pathToFileURL(batonScript()).href)
