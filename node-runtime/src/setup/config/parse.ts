import { dirname, resolve } from 'node:path'
import { parse, TomlError } from 'smol-toml'
import { ListingError } from '../../platform/program/listing-error.ts'
import { lookAlikeIn } from '../../platform/text/look-alike.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { whyNoText } from '../../platform/text/why-no-text.ts'
import { checkFiles, type IdentityFiles } from './check-files.ts'
import { checkEngine, type EngineSettings, engineSchema } from './engine-table.ts'
import { readGenesis } from './genesis-file.ts'
import { membersInFolder } from './known-members.ts'
import { locateKeys } from './lines.ts'
import { type ConfigResult, describeIssues, formatPath, type LocatedProblem, without } from './problems.ts'
import { checkRelations, isUnknown } from './relations.ts'
import { resolveConfig } from './resolve.ts'
import { configSchema, knownKeys } from './schema.ts'
import type { NodeConfig } from './types.ts'

/** MB46: whether the data folder has all changes of the members that the file depends on. */
export type Changes = 'there' | 'to-come'

/** Checks the text of a baton.toml and the files that it names, and finds all problems at once. @param file its absolute path */
export function parseConfig(
  typed: string,
  file: string,
  engines: readonly EngineSettings[],
  identity: IdentityFiles = 'there',
  changes: Changes = 'there',
): ConfigResult<NodeConfig> {
  // TOML does not know the line ends of old Macs.
  const text = typed.replace(/\r(?!\n)/g, '\n')
  const wrong = whyNoText(text)
  const notText = () =>
    invalid(file, [{ line: wrong!.line, key: '', message: `the line ${wrong!.what}: save the file as UTF-8` }])
  let input: Record<string, unknown>
  try {
    input = parse(text)
    // A comment may have any encoding.
    if (wrong !== null && HALF_CHARACTER.test(JSON.stringify(input))) return notText()
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    if (wrong !== null) return notText()
    const why = error.message.split('\n')[0]!.replace(/^Invalid TOML document: /, '')
    const strange = lookAlikeIn(text.split('\n')[error.line - 1] ?? '')
    const message = `not TOML: ${strange ?? `${why} (column ${error.column})`}`
    return invalid(file, [{ line: error.line, key: '', message }])
  }

  const folder = dirname(file)
  const schema = configSchema(folder, engineSchema(engines, input.engine))
  const parsed = schema.safeParse(input)
  const found = parsed.success ? [] : describeIssues(parsed.error.issues, input, knownKeys(schema))
  const config = without(input, found)

  const absolute = (path: string) => resolve(folder, path)
  const genesis = config.genesis === undefined ? null : readGenesis(absolute(config.genesis))
  if (genesis !== null && !genesis.ok) found.push({ path: ['genesis'], message: genesis.error.message })
  const document = genesis?.ok ? genesis.value : null
  found.push(...checkFiles(config, document?.network ?? null, absolute, identity))
  const known = document && membersInFolder(document, config.data === undefined ? null : absolute(config.data))
  // A cluster that its certificate names too is no slip of the pen.
  const isNewcomer =
    known !== null && isUnknown(known, config.cluster) && !found.some(({ path }) => path[0] === 'certificate')
  const members = known && { ...known, isComplete: changes === 'there' && !isNewcomer }
  found.push(...checkRelations(config, members), ...checkEngine(engines, config.engine ?? {}, folder))

  if (parsed.success && document !== null && members !== null && found.length === 0) {
    return { ok: true, value: resolveConfig(parsed.data, file, document, members, engines) }
  }
  const lineOf = locateKeys(text)
  const located = found.map(({ path, message }) => ({ line: lineOf(path) ?? null, key: formatPath(path), message }))
  return invalid(
    file,
    located.sort((a, b) => (a.line ?? 0) - (b.line ?? 0)),
  )
}

/** As JSON spells it. */
const HALF_CHARACTER = /\\ud[89a-f]/

function invalid(file: string, problems: readonly LocatedProblem[]): ConfigResult<NodeConfig> {
  const lines = problems.map(({ line, message }) => `  ${line === null ? '' : `line ${line}: `}${message}`)
  const count = problems.length === 1 ? 'one problem' : `${problems.length} problems`
  return {
    ok: false,
    error: new ListingError('CONFIG_INVALID', [`${file} has ${count}:`, ...lines], {
      why: 'a setting is wrong or contradicts another setting',
      remedy: `correct the file, then run: baton config check ${shellWord(file)}`,
      details: { file, problems },
    }),
  }
}
