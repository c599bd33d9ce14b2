import { join } from 'node:path'

/** The script of the `baton` command, to start it again. A checkout runs the sources; the published package is a single file. */
export const ENTRY = import.meta.filename.endsWith('.ts')
  ? join(import.meta.dirname, '../../cli/main.ts')
  : import.meta.filename
