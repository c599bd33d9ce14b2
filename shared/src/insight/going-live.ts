/** ID14: what a network on real hosts still lacks before it goes live, and the command that closes each gap. */

import type { ClusterPolicy } from '../formats/genesis/genesis.ts'

export const GAP_CODES = [
  'api-open',
  'control-plane-plain',
  'unknown-keys',
  'format-1',
  'one-disk',
  'whole-key',
  'no-backup',
  'no-paging',
] as const

export interface Gap {
  /** One of `GAP_CODES`; a newer node may know more. */
  readonly code: string
  readonly why: string
  readonly fix: string
}

/** What one node knows. */
export interface LiveFacts {
  readonly cluster: string
  /** Null: only its own host reaches it. */
  readonly api: { readonly hasTls: boolean; readonly asksClients: boolean; readonly tellsReasons?: boolean } | null
  /** Set if it is plain HTTP on another host. */
  readonly plainAuthorityUrl: string | null
  /** The settings of the ledger that are 1, although genesis has not chosen that. */
  readonly openSettings: readonly ('unknown-keys' | 'format-1')[]
  readonly voters: number
  readonly height: number
  /** Version 1 of the ledger rules has no settings. */
  readonly isRules1?: boolean
  readonly durability: ClusterPolicy['durability']
  /** The nodes of its cluster. */
  readonly nodes: readonly { readonly node: string; readonly site: string }[]
  readonly hasWholeKey: boolean
  readonly expectsBackups: boolean
  /** It has a webhook, or its metrics were read lately. */
  readonly isWatched: boolean
}

const RESTART = 'then restart the node, one node after the other'
const SETTINGS = {
  'unknown-keys': 'the ledger takes transactions of keys that no member has admitted',
  'format-1': 'the ledger takes transactions of format 1, which count in every network of this name',
}
const SHARES_FROM = 3
/** For the approvals of the other members. */
const HEIGHTS_AHEAD = 90_000

export function gapsOf(facts: LiveFacts): readonly Gap[] {
  const { api, plainAuthorityUrl, voters, nodes, cluster } = facts
  const gaps: Gap[] = []
  const add = (code: (typeof GAP_CODES)[number], why: string, fix: string) => gaps.push({ code, why, fix })
  if (api !== null && (!api.hasTls || !api.asksClients || api.tellsReasons)) {
    const why = !api.asksClients
      ? 'the API answers everybody who reaches its port'
      : api.hasTls
        ? 'the probes of the API tell everybody their reasons'
        : 'the API has no TLS'
    add(
      'api-open',
      why,
      `make contexts for its clients (baton operator create), which they use from the first closed node on. In the node's folder: baton config secure; ${RESTART}`,
    )
  }
  if (plainAuthorityUrl !== null) {
    const fix = `put a proxy with a certificate at a second port. In the node's folder: baton config secure --authority-url https://ADDRESS; ${RESTART}`
    add('control-plane-plain', `the control plane at ${plainAuthorityUrl} has no TLS`, fix)
  }
  for (const setting of facts.openSettings) {
    const set = { set: { setting, value: 0 } }
    const line = JSON.stringify(
      voters === 1 ? set : { propose: { until: facts.height + HEIGHTS_AHEAD, actions: [set] } },
    )
    const first = setting === 'unknown-keys' ? 'admit the keys in use' : 'replace mint and transfer in your programs'
    const approve = voters === 1 ? '' : ', which the other members approve'
    add(
      setting,
      SETTINGS[setting],
      `${facts.isRules1 ? 'raise the ledger rules (baton rules vote), and ' : ''}${first}. Then: echo '${line}' | baton submit - --key OWNER-KEY${approve}`,
    )
  }
  if (voters === 1 && facts.durability !== 'required' && nodes.length > 0 && siteThatLeavesOne(nodes) === null) {
    const fix = `baton policy change --cluster ${cluster} --durability required --reason 'two disks' --owner-key FILE`
    add('one-disk', 'a master without a standby acknowledges writes that are on one disk only', fix)
  }
  if (facts.hasWholeKey && nodes.length >= SHARES_FROM) {
    const fix = `baton cometbft split KEY-FILE --nodes ${nodes.map(({ node }) => node).join(',')}; then on each host: baton cometbft add-share FILE`
    add('whole-key', "the validator's whole key is on the host", fix)
  }
  if (!facts.expectsBackups) add('no-backup', 'no backup is expected', 'systemctl enable --now baton-backup.timer')
  if (!facts.isWatched)
    add('no-paging', 'no alert reaches anybody', 'let Prometheus read /metrics, or set a webhook under [alerts]')
  return gaps
}

/** A site without which fewer than two nodes remain, so that a master that needs a standby would stop. Null if there is none. */
export function siteThatLeavesOne(nodes: readonly { readonly site: string }[]): string | null {
  return nodes.find(({ site }) => nodes.filter((node) => node.site !== site).length < 2)?.site ?? null
}
