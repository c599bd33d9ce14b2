import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { readGenesis } from '../setup/config/genesis-file.ts'

/** `--genesis FILE`. @throws BatonError GENESIS_INVALID */
export function loadGenesis(file: string): Genesis {
  const read = readGenesis(file)
  if (read.ok) return read.value
  throw read.error
}
