/** The systemd unit of a relay. */

import { unitText } from '../../../../platform/program/systemd-unit.ts'
import type { Address } from '../../../../platform/sockets/address.ts'
import { formatAddress } from '../../../../platform/sockets/address.ts'

const NAME = 'baton-relay'
const FOLDER = `/var/lib/${NAME}`
export const RELAY_UNIT = `${NAME}.service`

export function relayUnit(network: string, listen: Address, monitor: Address | null): string {
  const monitoring = monitor === null ? '' : ` --monitor ${formatAddress(monitor)}`
  return unitText({
    name: NAME,
    user: NAME,
    description: `Baton relay of network ${network}`,
    start: `baton relay run --genesis ${FOLDER}/genesis.json --data ${FOLDER}/data --listen ${formatAddress(listen)}${monitoring}`,
    folder: FOLDER,
    ports: [listen, monitor].flatMap((address) => address?.port ?? []),
    stop: 'On SIGTERM, the relay closes its streams, and the links move to other relays.',
  })
}
