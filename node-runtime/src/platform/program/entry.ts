import { join } from 'node:path'

/** The script of the `baton` command, to start it again. A checkout runs the sources; in the package, all bundles are in one folder. */
export const ENTRY = join(import.meta.dirname, import.meta.filename.endsWith('.ts') ? '../../cli/main.ts' : 'main.js')
