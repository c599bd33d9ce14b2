/**
 * Reports to the directory what this node, as a master, has found against other masters (NW4). Findings are collected for a moment, signed, and sent
 * in the background. Findings that cannot be sent in time are dropped: evidence is found again, or it no longer matters.
 */

import { type ClusterId, sameToken, type Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { mastershipOfToken } from '@baton/shared/core/node/peers/screen'
import { findingOf } from '@baton/shared/core/node/results/findings'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import type { Findings, Mastership, StatedEquivocation } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import type { ControlLink } from '@baton/shared/wire/control-link'
import { stateEquivocation } from '@baton/shared/wire/findings'
import type { Node } from '../../node.ts'

type Accusation = Findings['accusations'][number]
type Waiting =
  | { readonly kind: 'evidence'; readonly stated: StatedEquivocation; readonly holders: readonly Mastership[] }
  | { readonly kind: 'accusation'; readonly accusation: Accusation }

export function reportFindings(node: Node, control: Pick<ControlLink, 'send' | 'connected'>, everyMs: number): void {
  const { state, identity } = node
  let waiting: readonly Waiting[] = []
  node.on('event', (event) => {
    const finding = waitingOf(event, state())
    // The oldest findings stay, so that a faulty master cannot displace them by repeating itself.
    if (finding !== null && waiting.length < LIMITS.findingsWaiting) waiting = [...waiting, finding]
  })
  node.job({ everyMs }, async () => {
    if (!isLeading(state())) waiting = []
    if (waiting.length === 0 || !control.connected) return
    const batch = batchOf(waiting)
    waiting = waiting.filter((finding) => !batch.includes(finding))
    const findings = await signStatement('findings', statementOf(state(), batch), identity.keys.privateKey)
    control.send({ t: 'findings', findings })
  })
}

function waitingOf(event: NodeEvent, state: NodeState): Waiting | null {
  if (!isLeading(state)) return null
  const holderOf = (cluster: ClusterId, token: Token) => mastershipOfToken(state, cluster, token)
  const found = findingOf(event, speakerOf(state), (cluster, token) => holderOf(cluster, token)?.node ?? null)
  if (found?.kind === 'accusation') {
    const { against, height, round } = found
    return { kind: 'accusation', accusation: { ...against, height, round } }
  }
  if (found === null || event.kind !== 'equivocation') return null
  const { cluster, first, second } = event.evidence
  const holders = (sameToken(first, second) ? [first] : [first, second]).flatMap((act) => holderOf(cluster, act) ?? [])
  return { kind: 'evidence', stated: stateEquivocation(event.evidence), holders }
}

/** The findings that fit into one statement, oldest first. */
function batchOf(waiting: readonly Waiting[]): readonly Waiting[] {
  const evidence = waiting.filter(({ kind }) => kind === 'evidence').slice(0, LIMITS.evidencePerStatement)
  const accusations = waiting.filter(({ kind }) => kind === 'accusation').slice(0, LIMITS.accusationsPerStatement)
  return [...evidence, ...accusations]
}

function statementOf(state: NodeState, batch: readonly Waiting[]): Findings {
  const { network } = state.config.election
  const evidence = batch.flatMap((finding) => (finding.kind === 'evidence' ? [finding] : []))
  const credentials = evidence.flatMap(({ holders }) => holders.map(({ credential }) => credential))
  return {
    network,
    ...speakerOf(state),
    credentials: [...new Map(credentials.map((credential) => [credential.grant, credential])).values()],
    evidence: evidence.map(({ stated }) => stated),
    accusations: batch.flatMap((finding) => (finding.kind === 'accusation' ? [finding.accusation] : [])),
  }
}

function speakerOf({ config, guard }: NodeState) {
  const { cluster, node } = config.election
  const { generation, epoch } = guard.token
  return { cluster, generation, epoch, node }
}
