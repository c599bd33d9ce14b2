/** What a node finds left open: the gaps of ID14 in its status, and the alert for an owner key that still acts on the ledger (ID1). */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { BatonError } from '@baton/shared/base/errors'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { gapsOf, type LiveFacts } from '@baton/shared/insight/going-live'
import { ownerKeysOf } from '@baton/shared/trust/owner-keys'
import type { NodeService } from '../../api/node-service.ts'
import { isPlainToOtherHost } from '../../platform/http/plain-http.ts'
import { isLoopback } from '../../platform/sockets/address.ts'
import { BACKUP_NOTE_FILE } from '../chain/retention/backup-note.ts'
import { isCometbft } from '../engines/cometbft/kind.ts'
import { isValidatorOnly } from '../engines/validator-only.ts'
import type { Node } from '../node.ts'

const LOOK_MS = 3_000
const SCRAPED_MS = 10 * 60_000

export function watchGaps(node: Node, service: Pick<NodeService, 'query'>): void {
  const { config, clock, notices, slices, state } = node
  const { api, listen, genesis, cluster, authorityUrl, engine } = config
  const isOnRealHost = !isLoopback(listen.peer.host) || !isLoopback(listen.api.host)
  let found: Pick<LiveFacts, 'openSettings' | 'hasWholeKey' | 'expectsBackups'> | null = null
  let acting: string | null = null
  let scrapedAt = Number.NEGATIVE_INFINITY
  node.on('metrics', () => {
    scrapedAt = clock.now()
  })

  /** Undefined if the application has no such query. */
  const ask = (path: string) =>
    slices.run('going-live', service.query(path)).then(
      ({ value }) => value,
      (error: BatonError) => (error.code === 'BAD_REQUEST' ? undefined : Promise.reject(error)),
    )

  async function look(): Promise<void> {
    const replaced = ownerKeysOf(notices.trust, cluster).filter(({ until }) => until !== undefined)
    const minters = await Promise.all(
      replaced.map(({ key }) => ask(`minter/${key}`) as Promise<{ mints?: boolean } | undefined>),
    )
    acting = replaced.find((_, at) => minters[at]?.mints)?.key ?? null
    if (!isOnRealHost) return
    const unchosen = (['unknown-keys', 'format-1'] as const).filter((name) => genesis.settings?.[name] !== 1)
    const values = await Promise.all(unchosen.map((name) => ask(`setting/${name}`)))
    found = {
      openSettings: unchosen.filter((_, at) => values[at] === 1),
      hasWholeKey: engine !== null && isCometbft(engine) && existsSync(engine.keyFile),
      expectsBackups: existsSync(join(config.dataFolder, BACKUP_NOTE_FILE)),
    }
  }

  // A node that is too busy to answer keeps what it has found before.
  node.job({ everyMs: LOOK_MS, firstMs: 0 }, () => look().catch(() => undefined))
  node.alert('owner-key-half-replaced', () =>
    acting === null
      ? null
      : `the owner of ${cluster} has replaced the key ${acting}, but on the ledger that key still issues and admits: keep it, and repeat baton owner rotate-key with --authority-url`,
  )
  node.status('gaps', () => {
    if (found === null) return undefined
    const { chain, election, config: running } = state()
    const { certificate, tokens, clientAuthority } = api.files
    const protection = {
      hasTls: certificate !== undefined,
      asksClients: (tokens ?? clientAuthority) !== undefined,
      tellsReasons: !(api.hidesReasons ?? api.explainsProbes),
    }
    return gapsOf({
      ...found,
      cluster,
      api: isLoopback(listen.api.host) ? null : protection,
      plainAuthorityUrl: authorityUrl !== null && isPlainToOtherHost(authorityUrl) ? authorityUrl : null,
      voters: newestSet(chain.members).voters.length,
      height: chain.tip.height,
      isRules1: rulesAt(chain.votes, chain.tip.height) < 2,
      durability: running.guard.durability,
      nodes: election.view?.members.filter(({ revoked }) => !revoked) ?? [],
      // SG10: beside a validator, Baton's own chain has nothing to save.
      expectsBackups: found.expectsBackups || isValidatorOnly(state()),
      isWatched: config.alerts !== null || clock.now() - scrapedAt < SCRAPED_MS,
    })
  })
}
