/** Unpacks what released versions have written (`test/released`). */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import type { NodeConfig } from '../../../node-runtime/src/setup/config/types.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import type {
  Answers,
  FaultAnswers,
  GuardedAnswers,
  Held,
  LaterAnswers,
  RepairAnswers,
  Version4Answers,
} from './answers.ts'
import { unpackFolder } from './packed.ts'
import { RELEASES, type Release, releasedPath } from './releases.ts'

/** The nodes of all releases, those of the oldest first. */
export const RELEASED: readonly (Release & Held)[] = RELEASES.flatMap((release) =>
  (readJson(release, 'held.json') as Held[]).map((held) => ({ ...release, ...held })),
)

/** The releases from 0.2.0 on, which have more than the folders of nodes. */
export const ANSWERED: readonly (Release & Answers)[] = RELEASES.filter((release) =>
  existsSync(releasedPath(release, 'answers.json')),
).map((release) => ({ ...release, ...(readJson(release, 'answers.json') as Answers) }))

/** The releases from 0.3.0 on, whose network has changed its members and policies. */
export const LATER = ANSWERED.filter((release): release is Release & Answers & LaterAnswers => 'printed' in release)

/** The releases from 0.4.0 on, which have version 4 of the ledger rules, and shares. */
export const WITH_VERSION_4 = LATER.filter(
  (release): release is typeof release & Version4Answers => 'ledger' in release,
)

/** The releases from 0.5.0 on, which have counted errors, given up blocks, and validators without a whole key. */
export const WITH_FAULTS = WITH_VERSION_4.filter(
  (release): release is typeof release & FaultAnswers => 'errors' in release,
)

/** The releases from 0.6.0 on, whose nodes repair a wrong result, and keep a view and a promise for their control plane. */
export const WITH_REPAIRS = WITH_FAULTS.filter(
  (release): release is typeof release & RepairAnswers => 'repaired' in release,
)

/** The releases from 0.7.0 on, which keep the log of a guarded engine, close their API, and fence nodes by name. */
export const WITH_GUARDED = WITH_REPAIRS.filter(
  (release): release is typeof release & GuardedAnswers => 'guarded' in release,
)

/** Unpacks one folder of a release below `folder`, and returns its path there. */
export function unpackPart(release: Release, part: string, folder: string): string {
  unpackFolder(releasedPath(release, part), join(folder, part))
  return join(folder, part)
}

/** The configuration of a released node, with its data unpacked below `folder`. */
export function unpackReleased(held: Release & { readonly node: string }, folder: string): NodeConfig {
  const config = loadConfig(join(unpackPart(held, held.node, folder), 'baton.toml'))
  if (!config.ok) throw config.error
  return config.value
}

/** Genesis, with the changes that the node has stored. */
export function trustAt({ genesis, dataFolder }: NodeConfig): BookTrust {
  return new NodeNotices({ genesis, dataFolder, onTaken: () => {} }).trust
}

function readJson(release: Release, file: string): unknown {
  return JSON.parse(readFileSync(releasedPath(release, file), 'utf8'))
}
