import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'

export const INSTALL_COMETBFT = 'go install github.com/cometbft/cometbft/cmd/cometbft@v0.38.25'

/** Where `$COMETBFT` says, where `go install` puts it, or on the path. Null when it is not installed. */
export function cometbftProgram(): string | null {
  const { COMETBFT, GOBIN = join(homedir(), 'go/bin'), PATH = '' } = process.env
  const places = [COMETBFT, ...[GOBIN, ...PATH.split(delimiter)].map((folder) => join(folder, 'cometbft'))]
  return places.find((path) => path !== undefined && existsSync(path)) ?? null
}

/** @throws BatonError CONFIG_INVALID when it is not installed */
export function neededCometbft(): string {
  const program = cometbftProgram()
  if (program !== null) return program
  throw new BatonError('CONFIG_INVALID', 'CometBFT is not installed', {
    why: 'the program cometbft was not found',
    remedy: `run ${INSTALL_COMETBFT}`,
  })
}
