/** Lists the functions of a bundle that a standby needs from the loss of its master to its first acknowledged block, for `ready-code.ts`. */

/** Their functions are compiled ahead. Closures, methods, generators and asynchronous functions cannot be. */
export const TAKEOVER_FOLDERS: readonly string[] = [
  'shared/src/base/',
  'shared/src/core/chain/',
  'shared/src/core/mastership/',
  'shared/src/core/node/',
  'shared/src/formats/log/',
  'shared/src/formats/votes/',
  'shared/src/wire/',
  'node-runtime/src/daemon/chain/transactions/',
  'node-runtime/src/daemon/chain/verification/',
  'node-runtime/src/daemon/chain/verifier/',
  'node-runtime/src/daemon/mastership/',
]

/** esbuild begins each module with its path, and puts its function declarations at the top level. These are hoisted, so the list can stand first. */
export function withTakeoverCode(bundle: string): string {
  if (!bundle.includes('TAKEOVER_CODE')) return bundle
  const modules = bundle.split(/^\/\/ (?=\S+$)/m)
  const wanted = modules.filter((module) => TAKEOVER_FOLDERS.some((folder) => module.startsWith(folder)))
  // The constants of a module follow its functions, and may hold the source of a thread.
  const names = wanted.flatMap((module) => module.split(/^var /m)[0]!.match(/(?<=^function )[\w$]+/gm) ?? [])
  if (names.length === 0)
    throw new Error('the bundle has no function of a takeover: has the output of esbuild changed?')
  // A line of its own would shift the source map.
  return `const TAKEOVER_CODE = [${names.join(', ')}]; ${bundle}`
}
