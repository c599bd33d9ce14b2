/** The folders of a CometBFT validator of a released version, after both of its hosts have lost power. */

import type { NodeId } from '@baton/shared/base/ids'
import { NOTHING_SIGNED, signRules } from '@baton/shared/core/mastership/signer/sign-rules'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import { assert, describe, expect, test } from 'vitest'
import { readValidatorKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'
import { isCometbft } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import { lastSigned } from '../../../node-runtime/src/daemon/engines/cometbft/last-signed.ts'
import { readOrder } from '../../../node-runtime/src/daemon/engines/cometbft/order-file.ts'
import { storedEngineNodes } from '../../../node-runtime/src/daemon/engines/engine-nodes.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { LATER, unpackReleased } from '../../support/released/folders.ts'
import { isAtLeast } from '../../support/released/releases.ts'
import { HASH_A } from '../../support/samples/fixed-network.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

describe.each(LATER)('the validator of version $version', (release) => {
  const { master, standby, publicKey, decided, signed, ordered } = release.validator
  const unpack = (node: string) => unpackReleased({ ...release, node: `validator/${node}` }, temporaryFolder())

  test('[SG3] the master knows its last signature', () => {
    const others = new Map([[standby as NodeId, NOTHING_SIGNED]])
    expect(lastSigned(unpack(master), null, null, others)).toEqual(signed)
    expect(signed.height).toBeGreaterThanOrEqual(decided)
  })

  test.each([master, standby])(
    '[SG1] with the log of %s, nothing else is signed at a place that was signed',
    (node) => {
      const store = openSqliteStore({ folder: unpack(node).dataFolder })
      const { own, entries } = store.load()
      store.close()
      const entry = entries.findLast(({ kind }) => kind === 'signature')!
      const content = decodeContent(entry.kind, entry.body)
      assert(content.ok && content.value.kind === 'signature')
      const { state } = content.value
      const last = state.last!
      expect(last.height).toBeGreaterThanOrEqual(decided)
      const decide = (other: object) =>
        signRules(state, { ...last, ...(state.chain && { chain: state.chain }), block: null, ...other }, own!.token)
      expect(decide({})).toEqual({ kind: 'repeat', date: last.date })
      expect(state.earlier !== undefined).toBe(isAtLeast(release, '0.5.0'))
      for (const step of state.earlier ?? []) expect(decide(step)).toEqual({ kind: 'repeat', date: step.date })
      expect(decide({ content: HASH_A })).toMatchObject({ kind: 'refuse' })
      expect(decide({ content: HASH_A, height: last.height + 1 })).toMatchObject({ kind: 'sign' })
    },
  )

  test('[SG3] the order of an operator is read, with its height', () => {
    const order = readOrder(unpack(standby).dataFolder)!
    expect(order.place).toEqual(ordered)
  })

  test.each([
    [master, standby],
    [standby, master],
  ])('[SG7] %s has the key of the validator, and knows that %s has an engine', (node, other) => {
    const { engine, dataFolder } = unpack(node)
    assert(isCometbft(engine))
    expect(Buffer.from(readValidatorKey(new KeyFile(engine)).publicKey).toString('base64')).toBe(publicKey)
    expect(storedEngineNodes(dataFolder)).toEqual([other])
  })
})
