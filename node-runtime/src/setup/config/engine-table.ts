/** The table `[engine]`. Its keys belong to the kinds of engine, which the caller lists. */
import { resolve } from 'node:path'
import * as z from 'zod'
import type { Problem } from './problems.ts'
import { oneOf } from './values.ts'

/** The table as it is written. */
export interface EngineTable {
  readonly kind: string
  readonly [key: string]: string | number | boolean | readonly string[] | undefined
}

/** The resolved table. Only its kind knows the other fields. */
export interface EngineConfig {
  readonly kind: string
}

/** How one kind of engine reads the table. */
export interface EngineSettings<Table = object, Config extends EngineConfig = EngineConfig> {
  /** The value of `engine.kind`. */
  readonly name: Config['kind']
  /** The other keys, as they are written. Defaults belong in `resolve`. */
  readonly schema: z.ZodType<Table> & Pick<z.ZodObject, 'shape'>
  /** Checks the valid values against each other. */
  check?(written: Partial<Table>): readonly Problem[]
  /** Checks the files that the table names, also when it has these keys and names another kind. */
  checkFiles?(written: Partial<Table>, folder: string): readonly Problem[]
  /** Makes paths absolute and fills in the defaults. The table has passed all checks. */
  resolve(table: Table, folders: { readonly folder: string; readonly dataFolder: string }): Config
}

/**
 * Accepts the keys of all kinds, so that a key of another kind is reported as that, and not as unknown.
 * @param table as written: its kind decides what a key means that several kinds have
 */
export function engineSchema(kinds: readonly EngineSettings[], table?: unknown): z.ZodType<EngineTable> {
  const named = kinds.find(({ name }) => name === (table as EngineTable | null | undefined)?.kind)
  const keys = Object.assign({}, ...kinds.map(({ schema }) => schema.shape), named?.schema.shape) as z.ZodRawShape
  const kind = oneOf(kinds.map(({ name }) => name))
  return z.strictObject({ kind, ...z.object(keys).partial().shape }) as z.ZodType as z.ZodType<EngineTable>
}

export function checkEngine(
  kinds: readonly EngineSettings[],
  { kind: name, ...written }: Partial<EngineTable>,
  folder: string,
): readonly Problem[] {
  const named = kinds.find((kind) => kind.name === name)
  const own = named?.schema.shape ?? {}
  const foreign = Object.fromEntries(Object.entries(written).filter(([key]) => !Object.hasOwn(own, key)))
  const ofFiles = kinds.flatMap((kind) => kind.checkFiles?.(kind === named ? written : foreign, folder) ?? [])
  if (named === undefined) return ofFiles
  const missing = Object.keys(own).filter((key) => !z.safeParse(own[key], undefined).success && !(key in written))
  return [
    ...ofFiles,
    ...missing.map((key) => ({ path: ['engine', 'kind'], message: `engine.kind = "${name}" needs engine.${key}` })),
    ...Object.keys(foreign).map((key) => engineProblem(key, `is not for engine.kind = "${name}"`)),
    ...(named.check?.(written) ?? []),
  ]
}

export function engineProblem(key: string, message: string): Problem {
  return { path: ['engine', key], message: `engine.${key} ${message}` }
}

/** A name without a folder is looked up in the path of the process. */
export function resolveProgram(folder: string, program: string): string {
  return /[/\\]/.test(program) ? resolve(folder, program) : program
}
