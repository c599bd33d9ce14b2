/**
 * The built-in application, but with wrong results while a file `wrong` exists beside it. The demo copies it into the folder of a node and names
 * it in the configuration. It stays a separate file in the package, because nodes load it.
 */
import { existsSync } from 'node:fs'

const FLAG = new URL('./wrong', import.meta.url)

/** @type {import('../../setup/application-module.ts').ApplicationModule} */
export default {
  interface: 1,
  create({ builtIn }) {
    const right = builtIn()
    return {
      name: right.name,
      snapshot: right.snapshot,
      accept: (sender, context, view) => right.accept(sender, context, view),
      check: (transaction, view) => right.check(transaction, view),
      query: (path, view) => right.query(path, view),
      execute(transaction, context, view) {
        const outcome = right.execute(transaction, context, view)
        if (!outcome.ok || !existsSync(FLAG)) return outcome
        // Nothing reads this key, but it changes the state, so the result differs from the network.
        return {
          ...outcome,
          writes: [...outcome.writes, { key: 'wrong', value: new Uint8Array([context.height % 256]) }],
        }
      },
    }
  },
}
