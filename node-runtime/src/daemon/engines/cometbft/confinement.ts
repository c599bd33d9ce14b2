/**
 * SH7: keeps the chain's daemon away from the node's share or PIN. Every host runs the same daemon under the node's user,
 * so one bad release of it could otherwise read enough shares to have the key.
 */
import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { scriptBeside } from '../../../platform/program/script-beside.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { lastLineOf } from '../last-line.ts'
import { sharePaths } from '../shares/share-paths.ts'
import { socketPath } from '../socket-path.ts'
import type { Confinement } from './confine-process.ts'
import type { CometbftConfig } from './kind.ts'

export type ValidatorNode = Pick<
  NodeConfig,
  'file' | 'dataFolder' | 'keyFile' | 'certificateFile' | 'genesisFile' | 'applicationFile'
> & {
  readonly api: Pick<NodeConfig['api'], 'files'>
  readonly engine: CometbftConfig
}

const PROGRAM = scriptBeside(import.meta, 'confine-process')
/** These programs start the daemon as another user, which a confined process cannot do. */
const CHANGES_USER = ['sudo', 'doas']
/** In the node's folder: a share or shard that is not added yet, the secret of a webhook, and the unit that root installs. */
const BY_NAME = /(shar[ed]\.json|\.secret|\.service)$/

/** A node with the whole key is left alone: shares protect nothing while that is on a host. */
export function needsConfinement({ engine, dataFolder }: ValidatorNode): boolean {
  if (engine.remote !== null) return false
  return engine.publicKey !== undefined || sharePaths(dataFolder).length > 0
}

/** The command that confines itself, and then runs the words that follow it. */
export function confiningCommand(config: ValidatorNode): readonly [string, ...string[]] {
  const { file, dataFolder, keyFile, certificateFile, genesisFile, applicationFile, api, engine } = config
  const byName = readdirSync(dirname(file)).flatMap((name) => (BY_NAME.test(name) ? join(dirname(file), name) : []))
  const secrets = [dataFolder, keyFile, engine.keyFile, engine.passphraseFile, engine.hsm?.pinFile, ...byName]
  // Whoever changes one of these files chooses what the node runs at its next start.
  const trusted = [file, certificateFile, genesisFile, applicationFile, ...Object.values(api.files)]
  const confinement: Confinement = {
    hidden: [...secrets, ...trusted].filter((path) => typeof path === 'string'),
    home: engine.home,
    sockets: dirname(socketPath(dataFolder, 'signer.sock')),
    temporary: tmpdir(),
  }
  return [process.execPath, '--disable-sigusr1', PROGRAM, JSON.stringify(confinement)]
}

/** Tries the confinement on this host. Returns a warning if it does not work. */
export async function testConfinement(config: ValidatorNode): Promise<string | null> {
  const { program: daemon, hsm } = config.engine
  const [program, ...args] = confiningCommand(config)
  const why = CHANGES_USER.includes(basename(daemon))
    ? `unless ${daemon} starts it as another user`
    : await new Promise((resolve) =>
        execFile(program, args, (error, _, said) => resolve(error && (lastLineOf(said) || error.message))),
      )
  const remedy = 'To prevent that, run the signers apart from the daemons: see docs/validator/signers-apart.md'
  return why === null
    ? null
    : `the chain's daemon can read the ${hsm ? 'PIN' : 'share'} of this node (${why}). ${remedy}`
}
