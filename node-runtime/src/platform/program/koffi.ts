/** Loads the optional package that calls functions of C libraries. A node uses it only in child processes. */
import { createRequire } from 'node:module'

export type Koffi = typeof import('koffi')

export const NO_KOFFI = 'the optional package koffi is not installed, or does not load on this host'

export function loadKoffi(): Koffi | null {
  try {
    return createRequire(import.meta.url)('koffi') as Koffi
  } catch {
    return null
  }
}
