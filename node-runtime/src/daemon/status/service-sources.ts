/** The features that the API's view of a node reads. */

import type { Takeover } from '@baton/shared/insight/overview'
import type { OperatorService } from '../../api/operator-service.ts'
import type { BlockRepair } from '../chain/snapshots/block-repair.ts'
import type { Engine } from '../engines/engine.ts'
import type { Greetings } from '../links/greetings.ts'
import type { AddressBook } from '../membership/address-book.ts'
import type { Membership } from '../membership/membership.ts'
import type { AvailabilityRecorder } from './availability/recorder.ts'
import type { AskToStop } from './can-stop.ts'
import type { ChainWatch } from './chain-watch.ts'
import type { Disks } from './readiness.ts'
import type { SeenPeers } from './seen-peers.ts'

export interface ServiceSources {
  readonly takeover: () => Takeover | undefined
  readonly membership: Pick<Membership, 'takeNotice' | 'departure'> & { readonly book: Pick<AddressBook, 'peers'> }
  readonly greetings: Greetings
  readonly engine: Pick<Engine, 'reports'>
  /** MJ1; null: the authority keeps the registry. */
  readonly operators: OperatorService | null
  readonly availability: Pick<AvailabilityRecorder, 'view' | 'runAt'>
  readonly repair: Pick<BlockRepair, 'failed'>
  readonly chain: Pick<ChainWatch, 'otherResults' | 'movesUnreached' | 'isInDoubt'>
  readonly askToStop: AskToStop
  readonly seenPeers: SeenPeers
  readonly disks: Disks
}
