import type { ChainCopy, Position, Promised } from './evidence.ts'

export interface Count {
  readonly count: number
  readonly findings: readonly string[]
}

export interface Losses extends Count {
  readonly ids: readonly string[]
  /** Copies that end too early to tell. */
  readonly behind: readonly string[]
}

/**
 * Finds acknowledged transactions that a settled copy, or its index, lacks or has at another position. A copy that ends below the block of a
 * transaction proves no loss if another copy has that block with it.
 * @param agreed the height that all nodes had reached; a copy that ends below it has lost blocks
 */
export function lostTransactions(
  acknowledged: readonly Promised[],
  copies: readonly ChainCopy[],
  agreed: number,
): Losses {
  const findings = new Map<string, string>()
  const behind: string[] = []
  const isKept = keptIn(copies)
  for (const copy of copies.filter(({ settled }) => settled)) {
    const inBlocks = positions(copy)
    const end = Math.max(agreed, ...copy.blocks.keys())
    const later = acknowledged.filter((promised) => promised.height > end && isKept(promised))
    if (later.length > 0) {
      behind.push(
        `${copy.node} (${copy.source}) ends at height ${end}: ${later.length} acknowledged transactions are in later blocks of other nodes`,
      )
    }
    const skipped = new Set(later)
    for (const promised of acknowledged) {
      if (skipped.has(promised)) continue
      const why =
        compare('block', promised, inBlocks.get(promised.id)?.[0]) ??
        (copy.index === null ? null : compare('index', promised, copy.index.get(promised.id)))
      if (why !== null && !findings.has(promised.id)) {
        findings.set(
          promised.id,
          `lost: ${promised.id}, acknowledged at ${show(promised)}: ${copy.node} (${copy.source}) ${why}`,
        )
      }
    }
  }
  return { count: findings.size, findings: [...findings.values()], ids: [...findings.keys()], behind }
}

/** Whether a copy has the transaction at the position that the client was told. */
function keptIn(copies: readonly ChainCopy[]): (promised: Promised) => boolean {
  return ({ id, height, index }) => copies.some(({ blocks }) => blocks.get(height)?.transactions[index] === id)
}

/** Finds transactions that are in the chain more than once, acknowledged or not. */
export function repeatedTransactions(copies: readonly ChainCopy[]): Count {
  const findings = new Map<string, string>()
  for (const copy of copies) {
    for (const [id, places] of positions(copy)) {
      if (places.length > 1 && !findings.has(id)) {
        findings.set(id, `duplicated: ${id} at ${places.map(show).join(' and ')} on ${copy.node} (${copy.source})`)
      }
    }
  }
  return { count: findings.size, findings: [...findings.values()] }
}

function positions(copy: ChainCopy): Map<string, Position[]> {
  const found = new Map<string, Position[]>()
  for (const [height, block] of copy.blocks) {
    for (const [index, id] of block.transactions.entries()) {
      const places = found.get(id)
      if (places === undefined) found.set(id, [{ height, index }])
      else places.push({ height, index })
    }
  }
  return found
}

function compare(where: string, promised: Position, found: Position | undefined): string | null {
  if (found === undefined) return `does not have it in any ${where}`
  if (found.height === promised.height && found.index === promised.index) return null
  return `has it in its ${where} at ${show(found)}`
}

function show({ height, index }: Position): string {
  return `height ${height}, index ${index}`
}
