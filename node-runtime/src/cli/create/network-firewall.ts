import type { NodeId } from '@baton/shared/base/ids'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { peekStatement } from '@baton/shared/trust/statements'
import type { PeerAddress } from '@baton/shared/wire/peer-links'
import { engineKind } from '../../daemon/engines/kinds.ts'
import { type Firewall, firewallOf } from '../../daemon/links/relay/firewall.ts'
import { loadConfig } from '../../daemon/load-config.ts'
import { AddressBook } from '../../daemon/membership/address-book.ts'
import { readAddresses, type StoredAddresses } from '../../daemon/membership/address-file.ts'
import { type OutputOptions, print, printJson } from '../../platform/program/command-io.ts'
import { EXIT_STATUS } from '../../platform/program/exit-status.ts'
import { formatTable } from '../../platform/text/table.ts'
import type { NodeConfig } from '../../setup/config/types.ts'

/** Reads no key, and changes nothing. @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID */
export async function networkFirewall(file: string, { json }: OutputOptions): Promise<void> {
  const loaded = loadConfig(file, 'to-come')
  if (!loaded.ok) throw loaded.error
  const { warning, ...stored } = readAddresses(loaded.value.dataFolder)
  const { engine } = loaded.value
  // This command must also work for a user who may not read the folder of the engine.
  const enginePort =
    engine &&
    (await engineKind(engine)
      .peerPort?.(engine)
      .catch(() => null))
  const found = firewallOf(loaded.value, peersOf(loaded.value, stored), enginePort)
  const firewall = warning === null ? found : { ...found, warnings: [...found.warnings, warning] }
  if (json) printJson(firewall)
  else print(describe(firewall).join('\n'))
  // The rules lack the nodes that have joined.
  if (warning !== null) process.exitCode = EXIT_STATUS.config
}

/** Those of the configuration, and what the node has learned if it has run here. It has verified what it stores. */
function peersOf(
  { node: self, cluster, peers: configured, advertise }: NodeConfig,
  { statements, routes }: StoredAddresses,
): ReadonlyMap<NodeId, PeerAddress> {
  const book = new AddressBook({ self, cluster, configured, advertised: advertise.peer }, routes)
  for (const statement of statements) {
    const said = peekStatement('address', statement)
    const by = said.ok ? peekCertificate(said.payload.certificate) : said
    if (said.ok && by.ok) book.learnSigned(by.value.cluster, by.value.node, said.payload)
  }
  return book.peers()
}

function describe({ cluster, dialOnly, rules, warnings }: Firewall): readonly string[] {
  const hosts = new Map(
    rules.filter((rule) => rule.hosts.length > 0).map(({ from, hosts }) => [from, hosts.join(', ')]),
  )
  const isProxied = rules.some(({ direction }) => direction === 'proxy')
  return [
    `Member ${cluster} needs these TCP connections. ${dialOnly ? 'It is outbound-only: none comes from outside.' : 'Other members, if there are any, connect to it.'}`,
    '',
    formatTable([
      ['DIRECTION', 'FROM', 'TO', 'FOR'],
      ...rules.map((rule) => [rule.direction, rule.from, rule.to, rule.for]),
    ]),
    '',
    formatTable([['MEMBER', 'HOSTS'], ...hosts]),
    ...(isProxied
      ? [
          '',
          'proxy: the nodes connect to the proxy of HTTPS_PROXY, which must allow CONNECT to that address, and must not inspect TLS.',
        ]
      : []),
    ...(warnings.length > 0 ? [''] : []),
    ...warnings.map((warning) => `warning: ${warning}`),
  ]
}
