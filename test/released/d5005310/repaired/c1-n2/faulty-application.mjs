/**
 * An application with wrong results while a file `wrong` exists beside this one. It is copied into the folder of a node, which either names it in its
 * configuration or preloads it. It stays a separate file in the package, because nodes load it.
 */
import { existsSync } from 'node:fs'
import { registerHooks } from 'node:module'

const FLAG = new URL('./wrong', import.meta.url)

/** @typedef {import('../../setup/application-module.ts').ApplicationModule} Module */

/** @type {(module: Module) => Module} */
export const faulty = (module) => ({
  interface: module.interface,
  async create(context) {
    const right = await module.create(context)
    const methods = ['accept', 'canRead', 'check', 'query'].map((name) => [name, right[name]?.bind(right)])
    const actions = Object.entries(right.actions ?? {}).map(([name, action]) => [
      name,
      { arguments: action.arguments, execute: spoiled(action) },
    ])
    const { name, snapshot } = right
    return {
      ...Object.fromEntries(methods),
      name,
      snapshot,
      actions: Object.fromEntries(actions),
      execute: spoiled(right),
    }
  },
})

function spoiled(right) {
  return (given, context, view) => {
    const outcome = right.execute(given, context, view)
    if (!outcome.ok || !existsSync(FLAG)) return outcome
    // Nothing reads this key, but it changes the state, so the result differs from the network.
    return { ...outcome, writes: [...outcome.writes, { key: 'wrong', value: new Uint8Array([context.height % 256]) }] }
  }
}

export default faulty({ interface: 1, create: ({ builtIn }) => builtIn() })

// An agreed module must keep its hash, so it is wrapped as it is loaded.
if (import.meta.url.endsWith('?preload')) {
  registerHooks({
    resolve(specifier, context, next) {
      const isAgreed =
        specifier.startsWith('data:text/javascript;module=baton;') && !context.parentURL?.startsWith('data:')
      if (!isAgreed) return next(specifier, context)
      const [right, own] = [specifier, import.meta.url].map((url) => JSON.stringify(url))
      const source = `import right from ${right}; import { faulty } from ${own}; export default faulty(right)`
      return next(`data:text/javascript,${encodeURIComponent(source)}`, context)
    },
  })
}
