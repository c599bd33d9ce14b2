/** What the tables of a node take on its disk. They lack the latest segments. */
import type { DatabaseSync } from 'node:sqlite'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { chainTables } from './chain-tables.ts'

export interface TableSpace {
  readonly usedBytes: number
  /** Pages that rows have left. New rows take them before the file grows. */
  readonly reusableBytes: number
  /** As the tables have it. */
  readonly chain: Pick<ChainReader, 'tip' | 'stateValue'>
}

export function tableSpace(database: DatabaseSync): () => TableSpace {
  const chain = chainTables(database)
  const select = database.prepare(
    'SELECT page_size AS size, page_count AS pages, freelist_count AS free FROM pragma_page_size, pragma_page_count, pragma_freelist_count',
  )
  return () => {
    const { size, pages, free } = select.get() as Record<'size' | 'pages' | 'free', number>
    return { usedBytes: (pages - free) * size, reusableBytes: free * size, chain }
  }
}
