/** Asks the control plane about a split. From its own links, a node cannot tell whether the nodes that it misses run beyond a cut, or are gone. */
import { Backoff } from '@baton/shared/base/backoff'
import type { Instant } from '@baton/shared/base/ids'
import type { ControlLink } from '@baton/shared/wire/control-link'
import type { Split } from '@baton/shared/wire/split'
import { splitAnswerSchema } from '@baton/shared/wire/split-schema'
import { AuthorityHttp } from '../../platform/http/authority-http.ts'
import { signAsNode } from '../../setup/identity/access-token.ts'
import type { Greetings } from '../links/greetings.ts'
import type { Node } from '../node.ts'
import { missesSite, whyNoQuorum } from './cut-off.ts'

export interface SplitWatchPorts {
  /** `quorum`: this node reaches too few masters. `site`: it reaches enough, but no node of some site. */
  readonly missing: () => 'quorum' | 'site' | null
  /** Must end within a few seconds. Undefined, or a rejection: the control plane is out of reach. */
  readonly ask: () => Promise<Split | null | undefined>
  readonly now: () => Instant
}

interface Trouble {
  readonly missing: 'quorum' | 'site'
  readonly pause: Backoff
  dueAt: number
  /** The last answer, and what counts of it. */
  last?: Split | null | undefined
  told?: Split | null | undefined
}

const LOOK_MS = 500
const ANSWER_MS = 3_000
/** Each question is billed. So a node that has a quorum doubles its pause: the other site may be down for weeks. */
const PAUSE_MS = { least: 1_000, quorum: 2_000, site: 30_000 }

export function watchSplits(node: Node, greetings: Greetings, control: ControlLink): { close(): void } {
  const { config, state, links, clock } = node
  const http = config.authorityUrl === null ? null : new AuthorityHttp(config.authorityUrl, { answerMs: ANSWER_MS })
  const ask = async () => {
    const signed = await signAsNode(config.genesis, node.carried.identity!)
    return http?.ask(splitAnswerSchema, `/v1/networks/${config.genesis.network}/split`, { signed })
  }
  const watch = new SplitWatch({
    missing() {
      if (whyNoQuorum(state(), links()) !== null) return 'quorum'
      return missesSite(state(), greetings.sites, config.site) ? 'site' : null
    },
    ask: async () => (control.connected ? (await ask())?.split : undefined),
    now: clock.now,
  })
  // It also looks while a question is open.
  node.job({ everyMs: LOOK_MS }, () => void watch.look())
  node.status('split', () => watch.told())
  return { close: () => http?.close() }
}

export class SplitWatch {
  readonly #ports: SplitWatchPorts
  #isAsking = false
  /** Replaced whenever something else is missing, so that an answer about an earlier state does not count. */
  #trouble: Trouble | null = null

  constructor(ports: SplitWatchPorts) {
    this.#ports = ports
  }

  /** Null: the control plane sees no split. Undefined: it was not asked, or has not answered the last question. */
  told(): Split | null | undefined {
    return this.#trouble?.missing === this.#ports.missing() ? this.#trouble.told : undefined
  }

  /** Never rejects. */
  async look(): Promise<void> {
    const { ask, now } = this.#ports
    const missing = this.#ports.missing()
    if (missing !== (this.#trouble?.missing ?? null)) {
      // The pause gives the other nodes time to report.
      this.#trouble = missing && {
        missing,
        pause: new Backoff({ firstMs: PAUSE_MS.least, mostMs: PAUSE_MS[missing] }),
        dueAt: now() + PAUSE_MS.least,
      }
    }
    const trouble = this.#trouble
    if (trouble === null || this.#isAsking || now() < trouble.dueAt) return
    this.#isAsking = true
    const answer = await ask().catch(() => undefined)
    trouble.told = counts(answer, trouble) ? answer : undefined
    trouble.last = answer
    this.#isAsking = false
    trouble.dueAt = now() + trouble.pause.next()
  }
}

function counts(answer: Split | null | undefined, { missing, last }: Trouble): boolean {
  // A node with a quorum asks seldom, and sees for itself when the chain stalls.
  if (missing === 'site') return !answer || answer.state === 'continues'
  // While links close one after the other, no side seems to be whole.
  return answer?.state !== 'stops' || last?.state === 'stops'
}
