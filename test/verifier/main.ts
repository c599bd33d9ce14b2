/** The differential test of the three verifiers of a node: `node test/verifier/main.ts --seed 7 --cases 1000000`. It needs cargo. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { ed25519Verifier } from '../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { formatTable } from '../../node-runtime/src/platform/text/table.ts'
import { KINDS, type Kind } from './cases.ts'
import { compare } from './compare.ts'
import { freshDalek, libsodium } from './libraries.ts'

/** Each has threads of its own, and all share the tables. */
const POOLS = 3
const DIFFERENCES_SHOWN = 10
/** Only a valid signature earns a table, and the keys of these kinds have none. */
const WITHOUT_TABLE = /^A |the key$|sign of A/

const { values } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, cases: { type: 'string', default: '30000' } },
})
const [seed, count] = [Number(values.seed), Number(values.cases)]
if (![seed, count].every((value) => Number.isSafeInteger(value) && value > 0)) {
  console.error('--seed and --cases must be whole numbers above 0')
  process.exit(2)
}

const folder = mkdtempSync(join(tmpdir(), 'baton-verifier-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
const { library, module } = freshDalek(folder)
const verifiers = {
  'curve25519-dalek': Array.from({ length: POOLS }, () => ed25519Verifier(library)),
  libsodium: [ed25519Verifier(libsodium())],
  OpenSSL: [ed25519Verifier(null)],
}
const drawn = new Map<Kind, { all: number; withTable: number }>(KINDS.map((kind) => [kind, { all: 0, withTable: 0 }]))
const differences = await compare(verifiers, { seed, count }, ({ kind, keyBytes }) => {
  const counts = drawn.get(kind)!
  counts.all++
  if (module.hasTable(keyBytes)) counts.withTable++
})

const rows = [...drawn].map(([kind, { all, withTable }]) => [kind, String(all), String(withTable)])
console.log(formatTable([['KIND', 'CASES', 'THE KEY HAD A TABLE'], ...rows]))
const problems = [
  ...differences
    .slice(0, DIFFERENCES_SHOWN)
    .map(({ verifier, kind, text }) => `${verifier} is wrong (${kind}), ${text}`),
  // OpenSSL takes over from a library that fails, and would hide the failure.
  ...Object.entries(verifiers).flatMap(([name, all]) =>
    all.every((one) => one.name() === name) ? [] : `${name} has failed`,
  ),
  ...[...drawn].flatMap(([kind, { all, withTable }]) => {
    const isCovered = withTable < all && (withTable > 0 || WITHOUT_TABLE.test(kind))
    return isCovered || differences.length > 0
      ? []
      : `too few cases: "${kind}" was not drawn both with and without a table`
  }),
]
for (const problem of problems) console.log(problem)
console.log(
  problems.length === 0
    ? `seed ${seed}: all verifiers gave the known answer in ${count} cases`
    : `seed ${seed}: failed`,
)
process.exitCode = problems.length === 0 ? 0 : 1
