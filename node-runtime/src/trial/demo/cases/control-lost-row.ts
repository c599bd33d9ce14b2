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
      const find = database.prepare('SELECT 1 FROM transactions WHERE id = unhex(?)')
      // A node that follows may store the last block after the client has its answer.
      await waitFor('the last block', 10_000, () => find.get(id) !== undefined)
      // The node would notice the loss and store the row again (HI3), perhaps before the checker looks.
      database.exec(`
        CREATE TRIGGER stays_lost BEFORE INSERT ON transactions WHEN NEW.id = x'${id}'
        BEGIN SELECT RAISE(IGNORE); END
      `)
      database.prepare('DELETE FROM transactions WHERE id = unhex(?)').run(id)
      tell(`deleted 1 row from the database of ${files.node}`)
    } finally {
      database.close()
    }
    return null
  },
}
