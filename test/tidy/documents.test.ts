import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { describe, expect, test } from 'vitest'
import { packageReadme } from '../../node-runtime/scripts/package-readme.ts'
import manifest from '../../package.json' with { type: 'json' }
import { commandLinesOf, commandProblem, isKnownOption, wholeProgram } from './commands.ts'
import {
  allBlocksOf,
  anchorsOf,
  codeSpansOf,
  DOCUMENTS,
  linksOf,
  MANUAL,
  MARKS,
  page,
  shellBlocksOf,
} from './markdown.ts'
import { ROOT, sourceFiles } from './source-files.ts'

/** The commands that cannot run in a test. `test/e2e/long/manual.test.ts` runs all others as printed. */
const NEEDS: Readonly<Record<(typeof MARKS)[number], RegExp>> = {
  account: /(^|&& )npx wrangler@latest /,
  long: /^(baton roll|baton can-stop|kubectl) |^npm (start|test|run)\b/,
  // The test runs these too, except what only root can do.
  root: /^sudo |^(apt|dnf|install) |^systemctl |^systemd-/,
}

describe('blocks of the manual', () => {
  test('a block is marked if its commands need it, and then has no others that a test could run', () => {
    const wrong = MANUAL.flatMap(({ path, text }) =>
      shellBlocksOf(text)
        .filter(({ mark, text: block }) => {
          const lines = block.trim().split(/\n\s*/)
          const needed = MARKS.find((each) => lines.some((line) => NEEDS[each].test(line))) ?? null
          return mark !== needed || (mark !== null && mark !== 'root' && !lines.every((line) => NEEDS[mark].test(line)))
        })
        .map(({ text: block }) => `${path}: ${block}`),
    )
    expect(wrong).toEqual([])
  })

  test('no other block has commands, which no test would run', () => {
    const wrong = MANUAL.flatMap(({ path, text }) =>
      allBlocksOf(text)
        .filter(({ info, text: block }) => !/^sh\b/.test(info) && /^ *(\$ |sudo |baton |npm |npx |curl )/m.test(block))
        .map(({ text: block }) => `${path}: ${block}`),
    )
    expect(wrong).toEqual([])
  })
})

describe('commands in documents', async () => {
  const program = await wholeProgram()

  test('every `baton` command and npm script exists, with its options', () => {
    const lines = DOCUMENTS.flatMap(({ path, text }) => commandLinesOf(text).map((line) => ({ path, line })))
    expect(lines.filter(({ line }) => line.startsWith('baton ')).length).toBeGreaterThan(50)
    const wrong = lines.flatMap(({ path, line }) => {
      const problem = commandProblem(program, line)
      return problem === null ? [] : [`${path}: ${line}: ${problem}`]
    })
    expect(wrong).toEqual([])
  })

  test('every option that is named alone exists', () => {
    const wrong = MANUAL.flatMap(({ path, text }) =>
      codeSpansOf(text)
        .filter((code) => /^--\w/.test(code) && !isKnownOption(program, code))
        .map((code) => `${path}: ${code}`),
    )
    expect(wrong.filter((line) => !line.endsWith('--ignore-scripts'))).toEqual([])
  })

  test('the search for wrong commands finds them', () => {
    const text =
      '```sh\nbaton node list --genesis a \\\n  --nope  # --this is a comment\nnpm run nope && baton nope\n```\n`npm start -- --nope`'
    const problems = commandLinesOf(text).map((line) => commandProblem(program, line))
    expect(problems.filter((problem) => problem !== null)).toEqual([
      'list has no option --nope',
      'there is no script nope',
      'there is no command nope',
      'demo has no option --nope',
    ])
  })
})

describe('the README', () => {
  const readme = page('README.md')

  test('of the package has no command that needs a checkout, and the same headings', () => {
    const packed = packageReadme(readme.text)
    expect(shellBlocksOf(packed)[0]!.text).toMatch(/^npm install -g /)
    expect(packed).not.toMatch(/npm (start|test|run|pack|ci)\b/)
    expect(packed).toMatch(/verdict: true[\s\S]*wrangler@latest deploy/)
    expect(anchorsOf(packed)).toEqual(anchorsOf(readme.text))
  })
})

describe('links and paths in documents', () => {
  const anchors = new Map(DOCUMENTS.map(({ path, text }) => [path, anchorsOf(text)]))

  test('every link leads to a file, and to a heading where it names one', () => {
    const broken = DOCUMENTS.flatMap((document) =>
      linksOf(document)
        .filter(({ target, anchor }) => {
          if (!existsSync(posix.join(ROOT, target))) return true
          return anchor !== undefined && anchors.get(target)?.has(anchor) !== true
        })
        .map(({ target, anchor }) => `${document.path} → ${target}#${anchor ?? ''}`),
    )
    expect(broken).toEqual([])
  })

  test('a page of the package links only to files of the package', () => {
    // npm adds the first two by itself.
    const packed = ['README.md', 'LICENSE', ...manifest.files]
    const isPacked = (path: string) => packed.some((entry) => path === entry || path.startsWith(`${entry}/`))
    const leaving = DOCUMENTS.filter(({ path }) => isPacked(path)).flatMap((document) =>
      linksOf(document)
        .filter(({ target }) => !isPacked(target))
        .map(({ target }) => `${document.path} → ${target}`),
    )
    expect(leaving).toEqual([])
  })

  test('every path in code exists, from the root or from the document', () => {
    const broken = DOCUMENTS.flatMap(({ path, text }) =>
      codeSpansOf(text)
        .filter((code) => /^(?:shared|worker|node-runtime|test|docs)\/[\w./-]+$/.test(code))
        .filter(
          (code) => ![code, posix.join(posix.dirname(path), code)].some((one) => existsSync(posix.join(ROOT, one))),
        )
        .map((code) => `${path} → ${code}`),
    )
    expect(broken).toEqual([])
  })

  test('the repository stands alone: nothing in it refers to a file outside', () => {
    const outside = sourceFiles('.', /\.(md|ts|mjs|toml|json)$/)
      .filter(
        ({ path, text }) =>
          !path.startsWith('test/tidy/') &&
          /(?<![./\w])\.\.\/shared\/(?!RULES|AUDITING)[A-Z]+\.md|DESIGN\.md/.test(text),
      )
      .map(({ path }) => path)
    expect(outside).toEqual([])
  })
})
