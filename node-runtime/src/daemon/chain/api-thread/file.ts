import { join } from 'node:path'

/** The program of the API thread: its source in a checkout, and a bundle of its own in the package. */
export const API_THREAD_FILE = join(
  import.meta.dirname,
  import.meta.filename.endsWith('.ts') ? 'main.ts' : 'api-thread.js',
)
