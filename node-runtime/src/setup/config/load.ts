import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { parse, TomlError } from 'smol-toml'
import { reasonOf } from '../../platform/files/file-error.ts'
import { lookAlikeIn } from '../../platform/text/look-alike.ts'
import { decodeWhole } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { whyNoText } from '../../platform/text/why-no-text.ts'
import { checkApi } from './check-api.ts'
import { checkFiles, type IdentityFiles } from './check-files.ts'
import { isUnknown } from './check-membership.ts'
import { readGenesis } from './genesis-file.ts'
import { membersInFolder } from './known-members.ts'
import { locateKeys } from './lines.ts'
import { without } from './partial.ts'
import { formatPath, type LocatedProblem, type Problem, problemsOf } from './problems.ts'
import { checkRelations } from './relations.ts'
import { resolveConfig } from './resolve.ts'
import type { ConfigResult } from './result.ts'
import { configSchema } from './schema.ts'
import type { NodeConfig } from './types.ts'

type Changes = 'there' | 'to-come'

/**
 * Reads a node's TOML file and its genesis document, and checks its key and certificate files. Relative paths start at the folder of the file. All
 * problems are found at once: `error.details.problems` is a `LocatedProblem[]`.
 * @param changes of the members: whether the data folder has all that the file depends on (MB46)
 * @returns CONFIG_UNREADABLE or CONFIG_INVALID
 */
export function loadConfig(
  path: string,
  identity: IdentityFiles = 'there',
  changes: Changes = 'there',
): ConfigResult<NodeConfig> {
  const file = resolve(path)
  let text: string
  try {
    text = decodeWhole(readFileSync(file)).text
  } catch (error) {
    return {
      ok: false,
      error: new BatonError('CONFIG_UNREADABLE', `the configuration ${file} cannot be read: ${reasonOf(error)}`, {
        remedy: 'name the baton.toml of a node as --help shows, or write one with `baton network init`',
        cause: error,
      }),
    }
  }
  return parseConfig(text, file, identity, changes)
}

/** `loadConfig` on text; `file` is its absolute path, for messages and relative paths. */
export function parseConfig(
  typed: string,
  file: string,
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

  const parsed = configSchema.safeParse(input)
  const found: Problem[] = parsed.success ? [] : problemsOf(parsed.error.issues, input)
  const config = parsed.success
    ? parsed.data
    : without(
        input,
        found.map(({ path }) => path),
      )

  const absolute = (path: string) => resolve(dirname(file), path)
  const genesis = config.genesis === undefined ? null : readGenesis(absolute(config.genesis))
  if (genesis !== null && !genesis.ok) found.push({ path: ['genesis'], message: genesis.error.message })
  const document = genesis?.ok ? genesis.value : null
  found.push(...checkFiles(config, document?.network ?? null, absolute, identity), ...checkApi(config, absolute))
  const known = document && membersInFolder(document, config.data === undefined ? null : absolute(config.data))
  // A cluster that its certificate names too is no slip of the pen.
  const isNewcomer =
    known !== null && isUnknown(known, config.cluster) && !found.some(({ path }) => path[0] === 'certificate')
  const members = known && { ...known, isComplete: changes === 'there' && !isNewcomer }
  found.push(...checkRelations(config, members))

  if (parsed.success && document !== null && members !== null && found.length === 0) {
    return { ok: true, value: resolveConfig(parsed.data, file, document, members) }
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
    error: new BatonError('CONFIG_INVALID', `${file} has ${count}:\n${lines.join('\n')}`, {
      remedy: `correct the file, then run: baton config check ${shellWord(file)}`,
      details: { file, problems },
    }),
  }
}
