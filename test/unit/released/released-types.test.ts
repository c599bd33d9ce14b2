/** The types that the package publishes, against those of the last release. A program that compiled with the release must still compile. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { assert, beforeAll, describe, expect, test } from 'vitest'
import { readPacked } from '../../support/released/packed.ts'
import { buildPublishedTypes, type PublishedTypes } from '../../support/released/published-types.ts'
import { LAST_RELEASE, releasedPath } from '../../support/released/releases.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const ROOT = join(import.meta.dirname, '../../..')
const COMPILE_MS_MAX = 120_000

/**
 * A type also fits one that lacks an optional field, or has `any` in a field. So `Whole` requires every field, names `any`, and turns a call into fields.
 * `Loose` makes every field optional. TypeScript lets a method demand more of its arguments than the type that it fits, so `Arguments` takes them out.
 */
const COMPARISON = `
type Plain = string | number | bigint | boolean | null | undefined | ArrayBufferView
type Call<Given extends unknown[], Result> = ((...given: Given) => Result) | (new (...given: Given) => Result)
type Whole<T> = 0 extends 1 & T ? 'any'
  : T extends Plain ? T
  : T extends Promise<infer Value> | AsyncGenerator<infer Value> ? { awaited: Whole<Value> }
  : T extends Call<infer Given, infer Result> ? { given: Whole<Omit<Given, keyof unknown[]>>; result: Whole<Result> }
  : T extends readonly (infer Item)[] ? readonly Whole<Item>[]
  : T extends object ? { [Field in keyof T]-?: Whole<T[Field]> } : T
type Loose<T> = T extends Plain ? T
  : T extends readonly (infer Item)[] ? readonly Loose<Item>[]
  : T extends object ? { [Field in keyof T]?: Loose<T[Field]> } : T
type Arguments<T> = T extends Call<infer Given, unknown> ? Given : unknown
type Methods<T> = T extends { prototype: infer Instance } ? { [Name in keyof Instance]?: Arguments<Instance[Name]> } : unknown
type Fits<Narrow extends Wide, Wide> = Narrow
`

/** Pairs of types, of which the first must fit the second. */
function demands(released: string, present: string): (readonly [string, string])[] {
  const ofEveryExport = [
    // A program can read and call it as before.
    [present, released],
    // No field is lost.
    [`Whole<${present}>`, `Whole<${released}>`],
    // No member of a union is lost.
    [`Whole<${released}>`, `Loose<Whole<${present}>>`],
  ] as const
  if (!released.startsWith('typeof ')) return [...ofEveryExport]
  // No call demands more.
  return [
    ...ofEveryExport,
    ...['Arguments', 'Methods'].map((of) => [`${of}<${released}>`, `${of}<${present}>`] as const),
  ]
}

/** Types and values, with those of `export * from`. */
function exportedNames(types: PublishedTypes, file: string): string[] {
  const text = types.files[file]!
  const listed = [...text.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(
    ([, list]) => list!.match(/\w+(?=\s*(?:,|$))/g) ?? [],
  )
  const declared = text.match(/(?<=^export (?:declare )?(?:type|interface|class|function|const) )\w+/gm) ?? []
  const passedOn = [...text.matchAll(/^export (?:type )?\* from '(.*)\.js'/gm)].flatMap(([, path]) =>
    exportedNames(types, join(dirname(file), `${path}.d.ts`)),
  )
  return [...new Set([...listed, ...declared, ...passedOn])].sort()
}

/** Empty text for a type that is not generic. If a union of texts constrains the parameter: each of these texts, and the default. */
function typeArguments(all: string, name: string): string[] {
  const parameter = new RegExp(`^export (?:type|interface) ${name}<(.*)`, 'm').exec(all)?.[1]
  if (parameter === undefined) return ['']
  const [, constraint, hasDefault] = /^\w+ extends (\w+)( =)?/.exec(parameter) ?? []
  const texts = constraint && new RegExp(`type ${constraint} = ('.*');`).exec(all)?.[1]?.split(' | ')
  if (!texts) return ['<{ readonly sample: 1 }>']
  return [...texts.map((text) => `<${text}>`), ...(hasDefault ? [''] : [])]
}

/** The compiler cannot relate two copies of a recursive conditional type while its parameter is open. So an action declares each type of argument that the release has. */
const VALUE_ARGUMENTS: Readonly<Record<string, string>> = {
  defineAction: '<{ readonly [Type in released_application.ArgumentType]: Type }>',
}

/** How a program names each export as a type: a class twice, and a generic type with its arguments. */
function typeExpressions(types: PublishedTypes, file: string): ((module: string) => string)[] {
  const all = Object.values(types.files).join('\n')
  return exportedNames(types, file).flatMap((name) => {
    const isDeclared = (kinds: string, after: string) =>
      new RegExp(`^export (declare )?(${kinds}) ${name}${after}`, 'm').test(all)
    return [
      ...(isDeclared('class|function|const', '\\b')
        ? [(module: string) => `typeof ${module}.${name}${VALUE_ARGUMENTS[name] ?? ''}`]
        : []),
      ...(isDeclared('class|type|interface', '\\b')
        ? typeArguments(all, name).map((argument) => (module: string) => `${module}.${name}${argument}`)
        : []),
    ]
  })
}

/** Left out of both copies. Each release empties the last two groups. */
const ALLOWED: readonly (readonly [from: RegExp, to: string])[] = [
  // Unions are open: a program must expect values that it does not know.
  [/^(export type ErrorCode = ).*;/m, '$1string;'],
  [/(readonly cause\?: )(?:Alert)?Cause\b/, '$1string'],
  [/(readonly rules\?: )2 \|.*;/, '$1number;'],
  // New members of the other unions.
  [/ \| Call;/g, ';'],
  [/'exec' \| 'guarded'/, "'exec'"],
  [/ \| \{\s+readonly (?:kind: 'vote-application'|event: string);[^}]*\}/g, ''],
  // Breaks that the changelog announces.
  [/readonly legacyStatus\?.*/, ''],
  [/(?:sign|execute)\(pair: SigningKey, actions: AnyAction.*/g, ''],
  [/(interface ChainFacts \{[^}]*genesis: Hash) \| null/, '$1'],
]

/** A program has only one copy of the types. So a brand, a protected method, and a client that it passes to a function, must be the same in both copies. */
function writeComparable({ files }: PublishedTypes, folder: string): void {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    const comparable = ALLOWED.reduce((rest, [from, to]) => rest.replace(from, to), text)
      .replace(/(\w+): unique symbol/g, "$1: '$1'")
      .replaceAll('#private;', '')
      .replace(/^ +protected /gm, '')
      .replace(/: BatonClient\b/g, ": 'BatonClient'")
    writeFileSync(join(folder, file), comparable)
  }
}

/** What the compiler says about each pair of types that does not fit, with its line of the comparison. */
function misfits(released: PublishedTypes, present: PublishedTypes): string {
  const folder = temporaryFolder()
  writeComparable(released, join(folder, 'released'))
  writeComparable(present, join(folder, 'present'))
  const lines = Object.entries(released.entries).flatMap(([entry, file]) => {
    const [before, now] = ['released', 'present'].map((side) => `${side}_${entry.slice(2)}`) as [string, string]
    return [
      `import type * as ${before} from './released/${file.replace(/d\.ts$/, 'js')}'`,
      `import type * as ${now} from './present/${present.entries[entry]!.replace(/d\.ts$/, 'js')}'`,
      ...typeExpressions(released, file).map((typeIn, index) => {
        const fits = demands(typeIn(before), typeIn(now)).map(([narrow, wide]) => `Fits<${narrow}, ${wide}>`)
        return `type ${now}_${index} = [${fits.join(', ')}]`
      }),
    ]
  })
  writeFileSync(join(folder, 'compare.ts'), lines.join('\n') + COMPARISON)
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  const compilerOptions = { skipLibCheck: false }
  const project = { extends: join(ROOT, 'tsconfig.json'), compilerOptions, include: ['compare.ts'] }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(project))
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc')
  const { status, stdout, stderr } = spawnSync(process.execPath, [tsc], { cwd: folder, encoding: 'utf8' })
  if (status === 0) return ''
  const said = stdout.replace(
    /^compare\.ts\((\d+),\d+\)/gm,
    (_, line) => lines[line - 1]?.match(/(?<=Fits<)[^,]+/)?.[0] ?? _,
  )
  return `status ${status}\n${said}${stderr}`
}

const released: PublishedTypes = JSON.parse(readPacked(releasedPath(LAST_RELEASE, 'types.json')).toString())
let present: PublishedTypes
beforeAll(() => {
  present = buildPublishedTypes()
}, COMPILE_MS_MAX)

describe('the published types of the last release', { timeout: COMPILE_MS_MAX }, () => {
  test.each(Object.entries(released.entries))('%s still exports every name', (entry, file) => {
    const names = exportedNames(released, file)
    expect(exportedNames(present, present.entries[entry]!)).toEqual(expect.arrayContaining(names))
    expect(typeExpressions(released, file).length).toBeGreaterThanOrEqual(names.length)
  })

  test('a program that compiled with them compiles with the present types', () => {
    expect(misfits(released, present)).toBe('')
  })
})

describe('the comparison', { timeout: COMPILE_MS_MAX }, () => {
  function changed(changes: readonly (readonly [from: string, to: string, ...unknown[]])[]): PublishedTypes {
    const files = { ...released.files }
    for (const [from, to] of changes) {
      const file = Object.keys(files).find((name) => files[name]!.includes(from))
      assert(file !== undefined, from)
      files[file] = files[file]!.replace(from, to.replace('…', from))
    }
    return { ...released, files }
  }

  test('allows new names, optional options and arguments, and new fields of answers', () => {
    const additions = changed([
      ['export declare function readGenesis(', 'export declare function added(): void;\n…'],
      ['provenQuery(path: string', 'added(): void;\n…'],
      ['export interface CallOptions {', '… readonly added?: number;'],
      ['export interface BatonClientOptions {', '… readonly added?: number;'],
      ['readAccount(text: string, field?: string', '…, added?: number'],
      ['export interface NodeStatus {', '… readonly added: number;'],
      ['export interface ShownBlock {', '… readonly added: number;'],
      ['export interface ApplicationContext {', '… readonly added: number;'],
    ])
    expect(misfits(released, additions)).toBe('')
  })

  test('names each export whose change breaks a program', () => {
    const breaks = [
      ['readonly versionId: string', 'readonly versionId: any', 'DidChange'],
      ['readonly until?: number;', '', 'SignOptions'],
      ['readonly application?: ApplicationModule;', '', 'verifyProofFile'],
      ['readGenesis(text: string): Genesis', '… | null', 'readGenesis'],
      ['export interface DidKeys {', '… readonly added: number;', 'createDid'],
      ["export type Route = 'first' |", 'export type Route =', 'Route'],
      ['ReadyTransaction {\n    readonly id:', 'ReadyTransaction { readonly id?:', 'signPut'],
    ] as const
    const said = misfits(released, changed(breaks))
    for (const [, , name] of breaks) expect(said).toContain(`_client.${name}: `)
  })

  test.each([
    ['flag: boolean;', 'flag: string;'],
    ['ValueOf<Given> | undefined', '… | null'],
    ['Record<string, ArgumentType>>>(action', 'Record<string, ArgumentKind>>>(action'],
  ])('finds a change of `%s` in the arguments of an action', (from, to) => {
    expect(misfits(released, changed([[from, to]]))).toContain('_application.defineAction<')
  })

  test.each(['BlockRange', 'Application'])('finds a new field that a program must give in %s', (name) => {
    const demanding = changed([[`export interface ${name} {`, '… readonly added: number;']])
    expect(misfits(released, demanding)).toContain('_client.BatonClient: ')
  })
})
