/** MB42, RC5: gives the control plane the proofs that it lacks, and fetches those that this node lacks. */

import { Backoff } from '@baton/shared/base/backoff'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Hash, Jws } from '@baton/shared/base/ids'
import { directoryTask, linesForDirectory } from '@baton/shared/core/membership/exchange'
import { continuationsHash } from '@baton/shared/core/membership/history'
import { continuationsOf } from '@baton/shared/core/membership/known-members'
import { isChangeNotice } from '@baton/shared/trust/change-notice'
import type { IdentityClient } from '../../setup/identity/identity-client.ts'
import type { NodeNotices } from '../../setup/identity/node-notices.ts'
import type { NoteObstacle } from '../status/background-work.ts'

export interface DirectoryChangesPorts {
  readonly notices: Pick<NodeNotices, 'changes' | 'known'>
  readonly client: Pick<IdentityClient, 'notice' | 'notices' | 'close'>
  /** Verifies and stores lines of the control plane. */
  readonly take: (lines: readonly Jws[]) => Promise<void>
  readonly now: () => number
  readonly note: NoteObstacle
}

/** After a failure. Each request is billed, and an old control plane may refuse them for days. */
const RETRY_PAUSES = { firstMs: 1_000, mostMs: 60_000 }

export class DirectoryChanges {
  readonly #ports: DirectoryChangesPorts
  /** How many changes the directory has, as far as is known. */
  #there: number | null = null
  /** The hash of its continuations. */
  #continued: Hash | undefined
  readonly #retry = new Backoff(RETRY_PAUSES)
  #notBefore = 0
  /** The last attempt has not reached the control plane. A master table shows that it is back. */
  #wasUnreachable = false
  #isBusy = false
  readonly #introducing = { pauses: new Backoff(RETRY_PAUSES), notBefore: 0 }

  constructor(ports: DirectoryChangesPorts) {
    this.#ports = ports
  }

  /** From a master table. */
  has(changes: number, continued?: Hash): void {
    const isOther = continued !== this.#continued
    if (changes !== this.#there || isOther || this.#wasUnreachable) this.#notBefore = 0
    this.#continued = continued
    this.#there = changes
    // Only one node has to send, so that can wait for `look`.
    if (isOther || changes > this.#ports.notices.changes().length) void this.look()
  }

  /** Never rejects. */
  async look(): Promise<void> {
    const { now, note } = this.#ports
    if (this.#there === null || this.#isBusy || now() < this.#notBefore) return
    this.#isBusy = true
    this.#wasUnreachable = false
    const why = await this.#exchange(this.#there).catch((error: unknown) => {
      this.#wasUnreachable = error instanceof BatonError && error.code === 'UNREACHABLE'
      return messageOf(error)
    })
    this.#isBusy = false
    if (why === null) this.#retry.reset()
    this.#notBefore = now() + (why === null ? 0 : this.#retry.next())
    note(why)
  }

  stop(): void {
    this.#there = null
    this.#ports.client.close()
  }

  /** RC5: for a node without a session, which gets no master table. Never rejects. */
  async fetch(): Promise<void> {
    const { client, take } = this.#ports
    await client
      .notices()
      .then(take)
      .catch(() => null)
  }

  /** RG13: an empty control plane knows only the owners of genesis, so it may give no node a session. Never rejects. @param lines the oldest first */
  async introduce(lines: readonly Jws[]): Promise<void> {
    const { client, now } = this.#ports
    if (lines.length === 0 || now() < this.#introducing.notBefore) return
    this.#introducing.notBefore = Infinity
    const there = new Set(await client.notices().catch(() => lines))
    for (const line of lines) if (!there.has(line)) await client.notice(line).catch(() => null)
    this.#introducing.notBefore = now() + this.#introducing.pauses.next()
  }

  #ownContinued(): Hash | undefined {
    return continuationsHash(sha256, continuationsOf(this.#ports.notices.known))
  }

  /** With other continuations, the same number can stand for another change. The next master table shows what the directory has made of them. */
  async #reconcile(there: number): Promise<string | null> {
    const { notices, client, take } = this.#ports
    await take(await client.notices())
    if (this.#continued === this.#ownContinued()) return null
    for (const line of linesForDirectory(notices.known, there)) await client.notice(line)
    if (this.#continued === this.#ownContinued()) return null
    return 'the control plane knows other continuations of the chain than this node'
  }

  /** Resolves with why the two still differ, or null. */
  async #exchange(there: number): Promise<string | null> {
    const { notices, client, take } = this.#ports
    if (this.#continued !== this.#ownContinued()) return this.#reconcile(there)
    const task = directoryTask(notices.changes(), there)
    if (task.kind === 'fetch') {
      const lines = await client.notices(task.after)
      await take(lines)
      if (notices.changes().length >= there) return null
      const problem = lines.some(isChangeNotice) ? 'its proof does not verify here' : 'it sends no proof'
      return `the control plane has change ${notices.changes().length + 1}, but ${problem}`
    }
    for (const [at, line] of task.proofs.entries()) {
      await client.notice(line)
      if (this.#there !== null) this.#there = Math.max(this.#there, there + at + 1)
    }
    return null
  }
}
