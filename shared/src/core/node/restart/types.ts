/** The phases and inputs of a process that has only its disk (RG2). */
import type { Height, Instant, NodeId, Token } from '../../../base/ids.ts'
import type { RequiredSet } from '../../../formats/log/types.ts'
import type { KeptView, SignedOffer } from '../../../formats/registry-memory.ts'
import type { NodeInput } from '../io.ts'
import type { ActAnswers } from '../peers/types.ts'

/** What the phases of a returning master share. It holds the token of its cluster, and does not lead yet. */
interface Returning {
  /** When `return-waits` was last raised. */
  readonly toldAt: Instant
}

export type Restart =
  /** The disk may have forgotten a token. Until the process is told the highest one, it attaches to no master. */
  | { readonly kind: 'asking' }
  /** It may attach, and waits for a heartbeat that its master sends during the stream. */
  | { readonly kind: 'attaching' }
  /** Such a heartbeat has come under `token`. The process copies as much log as the master names. */
  | { readonly kind: 'copying'; readonly token: Token }
  /** It reads the logs of its required set. */
  | ({ readonly kind: 'reading' } & Returning)
  /** It compares its log with the acts that the other clusters have seen. `reach`: that of those logs. */
  | ({ readonly kind: 'checking'; readonly reach: number; readonly witnesses: ActAnswers } & Returning)
  /** They report no acts at the heights that they have decided, up to `height`. So it executes those first. */
  | ({
      readonly kind: 'executing'
      readonly reach: number
      readonly isWitnessed: boolean
      readonly height: Height
      readonly answered: ActAnswers['answered']
    } & Returning)
  /** The process has led, or has had the whole log of a leading master. It has everything that a stale disk forgets. */
  | { readonly kind: 'current'; readonly unwitnessed?: { readonly token: Token; readonly tip: number } }

export type RestartInput =
  /** The election has made this process master, by its disk or by a clean grant. */
  | { readonly kind: 'return'; readonly required: RequiredSet }
  | { readonly kind: 'led'; readonly token: Token }
  | { readonly kind: 'deposed' }
  | { readonly kind: 'heartbeat'; readonly from: NodeId }
  | Extract<NodeInput, { readonly kind: 'acts' }>
  /** After every step of the node. */
  | { readonly kind: 'look' }

/** What a returning master must do now. */
export type Verdict = { readonly kind: 'lead' } | { readonly kind: 'giveUp'; readonly why: string }

export interface RestartState {
  readonly phase: Restart
  /** RG2, on disk: the other nodes of this cluster. */
  readonly nodes: readonly NodeId[]
  /** RG13, on disk. The stored view may have an earlier token and version. */
  readonly promised?: SignedOffer | undefined
  readonly view?: KeptView | undefined
}
