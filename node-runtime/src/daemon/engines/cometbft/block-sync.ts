/**
 * A node whose validator has a third of the power takes it that the chain cannot have gone on without it. So it leaves block sync at once, and gets the
 * blocks by the slow way of consensus. In a cluster, the chain does go on. Such a node is started again, and told another key for that decision.
 */
import { standInKey, type Validator, validatorKeyOf } from './key.ts'

/** Fewer blocks are not worth a restart. */
const FAR = 100
/** At its start CometBFT asks for the key: to test its signer, for block sync, and only then for consensus. */
const ASKS_BEFORE_CONSENSUS = 2

export class BlockSync {
  /** The height at which this process was first seen far behind. */
  #farAt: number | null = null
  #isWanted = false
  /** Once until the node is in step, so that one that is just slow is left alone. */
  #wasTried = false
  #asksLeft = 0

  /** Told while the node is behind, and not in block sync. Returns whether it should start again now. */
  behind(height: number, peers: number): boolean {
    if (peers - height < FAR || this.#wasTried) return false
    this.#farAt ??= height
    // A peer can claim any height. Blocks that arrive are a proof.
    this.#isWanted = height > this.#farAt
    this.#wasTried = this.#isWanted
    return this.#isWanted
  }

  /** Without a peer, a node that is told another key never leaves block sync. */
  inStep(): void {
    this.#farAt = null
    this.#isWanted = false
    this.#wasTried = false
    this.#asksLeft = 0
  }

  /** The connection of the signer has ended, so the next requests may be those of a start. */
  linkLost(): void {
    this.#asksLeft = this.#isWanted ? ASKS_BEFORE_CONSENSUS : 0
  }

  /** The key to answer a request for it with. */
  shown(key: Validator): Validator {
    if (this.#asksLeft === 0) return key
    this.#asksLeft -= 1
    return validatorKeyOf(standInKey(), 'a new key')
  }
}
