/** The cases that spoil a run on purpose, to show that the checker notices it. */

import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { importPrivateJwk } from '@baton/shared/base/crypto/keys'
import type { Hash } from '@baton/shared/base/ids'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { Vote } from '@baton/shared/formats/votes/messages'
import { VOTE_JOURNAL } from '../../../daemon/links/vote-journal.ts'
import { readVotes } from '../../local-network/checker/read-votes.ts'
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
    // The timeout waits for a flush of the node.
    const database = new DatabaseSync(join(files.dataFolder, 'node.db'), { timeout: 5_000 })
    try {
      const find = database.prepare('SELECT 1 FROM transactions WHERE id = unhex(?)')
      // The tables get the last block up to ten seconds after the client has its answer.
      await waitFor('the last block', 30_000, () => find.get(id) !== undefined)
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

export const controlConflictingVote: DemoCase = {
  name: 'control-conflicting-vote',
  summary: 'add a second, validly signed vote of one master to a journal: the checker must find the conflict',
  kind: 'control',
  when: 'end',
  async run({ network, tell }) {
    const { node } = await network.master('c1')
    const receiver = (await network.master('c2')).node.files
    const vote = (await readVotes(receiver.dataFolder)).findLast(({ cluster }) => cluster === 'c1')!
    const pair = await importPrivateJwk(readFileSync(node.files.keyFile, 'utf8'))
    if (!pair.ok) throw new Error(pair.why)
    const other = { ...vote, block: 'f'.repeat(64) as Hash } as unknown as Vote
    const bytes = voteSignBytes(membersOfGenesis(sha256, network.files.genesis), other)
    const signature = Buffer.from(await signEd25519(pair.value.privateKey, bytes)).toString('base64url')
    appendFileSync(join(receiver.dataFolder, VOTE_JOURNAL), `${JSON.stringify({ ...other, signature })}\n`)
    tell(`added a second vote of ${node.files.node} at height ${vote.height} to the journal of ${receiver.node}`)
    return null
  },
}

export const controlSilentNode: DemoCase = {
  name: 'control-silent-node',
  summary: 'freeze one node before the check: the verdict must be unknown',
  kind: 'control',
  when: 'end',
  async run({ network, tell }) {
    const node = network.nodes.at(-1)!
    node.freeze()
    tell(`froze ${node.files.node}: it will not answer the checker`)
    return null
  },
}
