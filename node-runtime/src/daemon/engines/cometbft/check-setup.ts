/** Checks that the program, the folder and the key of a CometBFT engine can work on this host. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { outOfReach } from '../../../platform/program/unit-reach.ts'
import { HsmKey, type OwnFiles, SLOW } from '../hsm/hsm-key.ts'
import { lastLineOf } from '../last-line.ts'
import { missingShare, shardPath, sharePaths } from '../shares/share-paths.ts'
import { riskySettings } from './chain-support.ts'
import { needsConfinement, testConfinement, type ValidatorNode } from './confinement.ts'
import { programOf, startArguments } from './engine.ts'
import { withoutEnv } from './env-prefix.ts'
import { homeAt, rpcOf } from './home.ts'
import { checkConfiguredKey, readValidatorKey, validatorOf } from './key.ts'
import { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'

const HELP_MS_MAX = 30_000

/** @throws BatonError CONFIG_INVALID */
export function checkProgram(first: string, words: readonly string[] = ['start']): void {
  const { variables, program, args } = withoutEnv(first, words)
  const options = {
    env: { ...process.env, ...variables },
    encoding: 'utf8',
    timeout: HELP_MS_MAX,
    killSignal: 'SIGKILL',
  } as const
  const { error, status, stdout, stderr } = spawnSync(program, [...args, '--help'], options)
  if (error === undefined && `${stdout}${stderr}`.includes('--priv_validator_laddr')) return
  const lastLine = status === 0 ? '' : lastLineOf(`${stdout}${stderr}`)
  const why =
    error === undefined
      ? `\`${[program, ...args].join(' ')} --help\` does not show --priv_validator_laddr${lastLine && `, and fails: ${lastLine}`}`
      : `${program} cannot be run: ${reasonOf(error)}`
  throw new BatonError('CONFIG_INVALID', why, {
    remedy: 'name the daemon of the chain, such as gaiad or cometbft, by its path or by a name in $PATH',
  })
}

/**
 * Checks the engine's setup, and whether the node's systemd unit could reach the engine's files. The latter gives only
 * warnings, because the node may run without that unit.
 * @returns warnings
 * @throws BatonError CONFIG_INVALID
 */
export async function checkHost(config: ValidatorNode): Promise<readonly string[]> {
  const { engine, file } = config
  const used = { program: programOf(engine), folder: engine.home }
  return [
    checkSetup(engine),
    riskySettings(homeAt(engine.home)),
    engine.remote === null ? outOfReach(dirname(file), used) : [],
    lacksShare(config) ? `this node cannot sign, because ${missingShare(config.dataFolder)}` : [],
    await checkHsm(engine, config),
    (needsConfinement(config) ? await testConfinement(config) : null) ?? [],
  ].flat()
}

/** The node starts without it, and could then not sign as master. */
function lacksShare({ engine, dataFolder }: ValidatorNode): boolean {
  if (engine.publicKey === undefined || engine.hsm !== undefined || new KeyFile(engine).exists()) return false
  return sharePaths(dataFolder).length === 0 && !existsSync(shardPath(dataFolder))
}

/**
 * SG14: logs in, and signs a text that is no vote.
 * @returns a warning if the PIN is not there, the token is slow, or its refusals are unknown
 * @throws BatonError CONFIG_INVALID
 */
export async function checkHsm(
  { hsm, publicKey }: Pick<CometbftConfig, 'hsm' | 'publicKey'>,
  { dataFolder, keyFile }: OwnFiles,
): Promise<readonly string[]> {
  if (hsm === undefined) return []
  if (!existsSync(hsm.pinFile)) return [`the HSM token ${hsm.token} is not tested, because there is no ${hsm.pinFile}`]
  const key = new HsmKey(hsm, validatorOf(publicKey!), { dataFolder, keyFile })
  for (let count = 0; count < SLOW.inRow && (count === 0 || key.problem === null); count++) await key.test()
  const { slowness } = key
  const longest = await key.longestText()
  const { problem } = key
  await key.stop()
  // Any block can turn extensions on.
  const tooShort =
    longest &&
    `the HSM token ${hsm.token} signs at most ${longest} bytes: with longer vote extensions, the validator cannot precommit`
  const unseen =
    key.mayMistakeOutage &&
    `Baton has never seen the HSM token ${hsm.token} refuse a PIN, so it cannot tell failing logins from a wrong PIN, and then waits for minutes. If the token allows several wrong PINs, run this check once with a wrong one of the same length in ${hsm.pinFile}. Then delete wrong-pins in the data folder, and run it with the right one`
  if (problem === null) return [slowness, tooShort, unseen].filter((one) => typeof one === 'string')
  throw new BatonError('CONFIG_INVALID', problem, { remedy: 'see docs/validator/hsm.md' })
}

/**
 * @returns warnings about settings that may be wrong
 * @throws BatonError CONFIG_INVALID for a setting that is certainly wrong
 */
function checkSetup(engine: CometbftConfig): readonly string[] {
  const home = homeAt(engine.home)
  const key = new KeyFile(engine)
  if (key.canOpen() && key.exists()) checkConfiguredKey(engine, readValidatorKey(key))
  if (engine.remote !== null) {
    const why = `set double_sign_check_height = 0 in ${home.configFile}: with it, a standby refuses to start`
    return home.checksDoubleSign ? [why] : []
  }
  rpcOf(engine)
  if (!existsSync(home.genesisFile)) {
    throw new BatonError('CONFIG_INVALID', `there is no ${home.genesisFile}`, {
      remedy: 'copy the genesis of the chain there',
    })
  }
  if (existsSync(home.keyFile) && !existsSync(home.stateFile)) {
    throw new BatonError('CONFIG_INVALID', `${programOf(engine)} does not start without ${home.stateFile}`, {
      remedy: `put it back. If no validator has ever signed in this folder, write {"height":"0","round":0,"step":0} into it`,
    })
  }
  checkProgram(engine.program, startArguments(engine))
  return []
}
