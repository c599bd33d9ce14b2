import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { type Relay, startRelay } from '../../daemon/links/relay/server/relay.ts'
import { RELAY_UNIT, relayUnit } from '../../daemon/links/relay/server/unit.ts'
import { systemClock } from '../../platform/clock.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { print } from '../../platform/program/command-io.ts'
import type { Address } from '../../platform/sockets/address.ts'
import { formatAddress, parseAddress, whyNoAddress } from '../../platform/sockets/address.ts'
import { relayFiles } from '../../platform/sockets/open-files.ts'
import { genesisTextIn, readGenesis } from '../../setup/config/genesis-file.ts'
import { runService } from '../service.ts'
import { aborted } from '../stop-signal.ts'
import type { Options } from './commands.ts'

type RelayCommandOptions = Options['relay']['write']

interface Settings {
  readonly genesis: Genesis
  readonly listen: Address
  readonly monitor: Address | null
}

/** Runs until SIGTERM or SIGINT, and does not return. */
export function relayRun(options: Options['relay']['run']): Promise<void> {
  return runService(() => {
    const settings = settingsOf(options)
    return {
      log: { level: 'info', base: {} },
      wait: options.wait === true,
      start: (log) => start(settings, options.data, log),
      async serve({ relay }, stopped, log) {
        await aborted(stopped)
        log.info({ event: 'stopping' }, 'stopping: the links move to other relays')
        await relay.stop()
      },
    }
  })
}

/** @throws BatonError BAD_REQUEST, GENESIS_INVALID, CONFIG_INVALID when a file exists, STORAGE_FAILED */
export function relayWrite(folder: string, options: RelayCommandOptions): void {
  const { genesis, listen, monitor } = settingsOf(options)
  writeNewFiles(folder, [
    { path: 'genesis.json', content: genesisTextIn(options.genesis) },
    { path: RELAY_UNIT, content: relayUnit(genesis.network, listen, monitor) },
  ])
  print(`${folder} has what a relay of network ${genesis.network} needs, and no secret.`)
  print(`Copy it to the relay's host: the first lines of ${RELAY_UNIT} say how to install it.`)
}

/** A relay has no certificate or token to read again. */
async function start(settings: Settings, dataFolder: string, log: Log): Promise<{ relay: Relay; readAgain(): void }> {
  const { warning, ...places } = relayFiles()
  const relay = await startRelay({ ...settings, dataFolder, places, clock: systemClock, log })
  const listen = formatAddress(settings.listen)
  if (warning !== null) log.warn({ event: 'few-open-files' }, warning)
  log.info({ event: 'started', listen }, `a relay of network ${settings.genesis.network} listens on ${listen}`)
  return { relay, readAgain: () => undefined }
}

function settingsOf(options: RelayCommandOptions): Settings {
  const listen = addressIn('--listen', options.listen)
  const monitor = options.monitor === undefined ? null : addressIn('--monitor', options.monitor)
  if (monitor?.port === listen.port) {
    throw new BatonError(
      'BAD_REQUEST',
      `--monitor ${options.monitor} must not use the port of --listen ${options.listen}`,
    )
  }
  const genesis = readGenesis(options.genesis)
  if (!genesis.ok) throw genesis.error
  return { genesis: genesis.value, listen, monitor }
}

function addressIn(option: string, text: string): Address {
  const address = parseAddress(text)
  // It becomes a word in a systemd unit.
  if (address !== null && /^[\w.:-]+$/.test(address.host)) return address
  throw new BatonError('BAD_REQUEST', `${option} "${text}" ${whyNoAddress(text)}`, {
    remedy: 'for example 0.0.0.0:7400',
  })
}
