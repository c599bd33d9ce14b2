import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { waitFor } from '../../local-network/wait.ts'
import type { DemoCase } from './case.ts'

export const controlLostRow: DemoCase = {
  name: 'control-lost-row',
  summary: 'delete one acknowledged transaction from one database: the checker must report it as lost',
  kind: 'control',
  when: 'end',
  async run({ network, load, tell }) {
    const { id } = load.acknowledged.at(-1)!
    const files = network.files.nodes.at(-1)!
    // The timeout waits for a commit of the node.
    const database = new DatabaseSync(join(files.dataFolder, 'node.db'), { timeout: 5_000 })
    try {
      const remove = database.prepare('DELETE FROM transactions WHERE id = ?')
      // A node that follows may store the last block after the client has its answer.
      await waitFor('the last block', 10_000, () => remove.run(Buffer.from(id, 'hex')).changes === 1)
      tell(`deleted 1 row from the database of ${files.node}`)
    } finally {
      database.close()
    }
    return null
  },
}
