/** Tells slow unit tests from quick ones by what they use, so that no list of files has to be kept. */
import { importedFile, importsOf, sourceFiles } from '../tidy/source-files.ts'

/** Each is matched against the path of a test, and against everything that the test and its helpers import or name. */
export const SLOW_MEANS: Readonly<Record<string, RegExp>> = {
  processes: /^node:child_process$/,
  sockets: /^node:(net|tls|https?)$/,
  'the simulated network': /^test\/support\/world\/world\.ts$/,
  // macOS lacks them, and `npm test` must pass there.
  'the files of Linux': /^\/(proc|dev\/full)$/,
  repetitions: /^test\/checks\/long\.ts$|\.property\.test\.ts$/,
}

const IMPORTS = new Map(
  sourceFiles('test', /\.ts$/).map(({ path, text }) => [
    path,
    [
      ...importsOf(text)
        .filter(({ typeOnly }) => !typeOnly)
        .map(({ specifier }) => importedFile(path, specifier) ?? specifier),
      ...(text.match(/(?<=['`])\/(proc|dev\/full)\b/g) ?? []),
    ],
  ]),
)

/** The names of the slow means that a test file uses. The imports of the product do not count. */
export function findSlowMeans(file: string): string[] {
  const used = new Set([file])
  for (const path of used) for (const imported of IMPORTS.get(path) ?? []) used.add(imported)
  return Object.keys(SLOW_MEANS).filter((name) => [...used].some((path) => SLOW_MEANS[name]!.test(path)))
}
