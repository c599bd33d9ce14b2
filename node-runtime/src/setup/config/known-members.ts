/** MB46: the members that a configuration is checked against. */

import type { Jws } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Member } from '@baton/shared/formats/members/member-list'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { isChainNotice } from '@baton/shared/trust/continuation-notice'
import { NoticeBook, peekAnyNotice } from '@baton/shared/trust/notice-book'
import { storedNotices } from './stored-notices.ts'

export interface KnownMembers {
  readonly application: string
  /** All that were ever admitted, by genesis and the changes in the data folder. */
  readonly clusters: readonly Member[]
  /** Those of them that are in genesis. */
  readonly founders: readonly Member[]
  /** False: the file may depend on changes that are missing, so an unknown cluster is no mistake. */
  readonly isComplete: boolean
}

/** @param dataFolder null when the file names none */
export function membersInFolder(genesis: Genesis, dataFolder: string | null): KnownMembers {
  const changes = linesIn(dataFolder).filter(isChainNotice).map(peekAnyNotice)
  const { members } = new NoticeBook(
    genesis,
    changes.flatMap((read) => (read.ok ? [read.value] : [])),
  )
  const clusters = newestSet(members).everyone
  const founders = clusters.slice(0, members.sets[0]!.everyone.length)
  return { application: genesis.application, clusters, founders, isComplete: true }
}

/** A start reports a folder that cannot be read. */
function linesIn(dataFolder: string | null): readonly Jws[] {
  try {
    return dataFolder === null ? [] : storedNotices(dataFolder)
  } catch {
    return []
  }
}
