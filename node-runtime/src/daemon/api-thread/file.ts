import { join } from 'node:path'

/** The program of the desk: its source in a checkout, and a bundle of its own in the package. */
export const DESK_FILE = join(import.meta.dirname, import.meta.filename.endsWith('.ts') ? 'main.ts' : 'desk.js')
