/** RL3: whom a relay serves. It begins with genesis, and follows the signed statements that nodes hand to it, which it stores. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import type { Clock } from '@baton/shared/base/clock'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { type LinkObjection, relayObjection } from '@baton/shared/core/membership/links'
import { linkSilenceIn } from '@baton/shared/core/node/policies'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import { reasonOf } from '../../../../platform/files/file-error.ts'
import { makeFolder } from '../../../../platform/files/make-folder.ts'
import type { PeerCheck } from '../../../../setup/identity/check-peer.ts'
import { replaceFile } from '../../../../setup/identity/durable-file.ts'
import { NodeNotices } from '../../../../setup/identity/node-notices.ts'
import { checkSocket } from '../../transport/admission.ts'

export class Admitted {
  readonly #notices: NodeNotices
  readonly #clock: Clock

  /** @throws BatonError STORAGE_FAILED, DATA_FOLDER_FOREIGN */
  constructor(genesis: Genesis, dataFolder: string, clock: Clock) {
    claimFolder(dataFolder, genesis)
    this.#notices = new NodeNotices({ genesis, dataFolder, onTaken: () => undefined })
    this.#clock = clock
  }

  check(socket: TLSSocket): Promise<PeerCheck> {
    const objection = (certificate: NodeCertificate) => this.objection(certificate)
    return checkSocket(socket, { genesis: this.#notices.trust, clock: this.#clock, objection })
  }

  /** EL1: by the newest policies of the members. */
  linkSilenceMs(): number {
    return linkSilenceIn(policiesOf(this.#notices.trust))
  }

  /** Why a certificate is refused although it verifies, or null. */
  objection(certificate: NodeCertificate): LinkObjection | null {
    const { trust, revocations } = this.#notices
    return relayObjection({ members: trust.members, revocations }, certificate)
  }

  /** Leaves out what does not verify, and returns how many were new. @throws BatonError STORAGE_FAILED */
  async take(statements: readonly string[]): Promise<number> {
    const { fresh, changes } = await this.#notices.take(statements as readonly Jws[], this.#clock.wallNow())
    return fresh.length + changes
  }
}

/** Stored statements are not verified again, so those of another network must not be there. @throws BatonError STORAGE_FAILED, DATA_FOLDER_FOREIGN */
function claimFolder(folder: string, genesis: Genesis): void {
  const [file, hash] = [join(folder, 'genesis.hash'), genesisHash(sha256, genesis)]
  try {
    makeFolder(folder, 0o700)
    if (!existsSync(file)) replaceFile(file, hash)
    if (readFileSync(file, 'utf8') === hash) return
  } catch (error) {
    throw new BatonError('STORAGE_FAILED', `${folder} cannot be used: ${reasonOf(error)}`, {
      remedy: 'name a folder that this user can write with --data',
      cause: error,
    })
  }
  throw new BatonError('DATA_FOLDER_FOREIGN', `${folder} belongs to a relay with another genesis`, {
    remedy: 'name an empty folder with --data',
  })
}
