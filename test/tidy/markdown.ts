/** What the tidy tests read out of Markdown. */
import { posix } from 'node:path'
import { type SourceFile, sourceFiles } from './source-files.ts'

export const DOCUMENTS = sourceFiles('.', /\.md$/)
/** The pages for users: what they tell to type must work. */
export const MANUAL = DOCUMENTS.filter(({ path }) =>
  /^(?:docs\/(?!samples\/).+|(?:shared\/(?:formats\/)?)?[\w-]+)\.md$/.test(path),
)

/** @throws Error when there is no such page */
export function page(path: string): SourceFile {
  const found = DOCUMENTS.find((document) => document.path === path)
  if (found === undefined) throw new Error(`there is no ${path}`)
  return found
}

/** Contents of the blocks that open with exactly this word or words after the fence. */
export function blocksOf(text: string, info: string): string[] {
  return allBlocksOf(text)
    .filter((block) => block.info === info)
    .map((block) => block.text)
}

export function allBlocksOf(text: string): readonly { readonly info: string; readonly text: string }[] {
  return [...text.matchAll(/^( *)```(.*)\n([\s\S]*?)^\1```$/gm)].map((match) => ({ info: match[2]!, text: match[3]! }))
}

/** Why the commands of a block cannot run as printed in a test. */
export const MARKS = ['account', 'root', 'long'] as const

export interface ShellBlock {
  readonly mark: (typeof MARKS)[number] | null
  readonly text: string
}

/** The blocks with commands: ` ```sh `, or with a mark ` ```sh account `. @throws Error for another mark */
export function shellBlocksOf(document: string): readonly ShellBlock[] {
  return allBlocksOf(document)
    .map(({ info, text }) => ({ words: info.split(' '), text }))
    .filter(({ words }) => words[0] === 'sh')
    .map(({ words, text }) => {
      const mark = MARKS.find((known) => known === words[1]) ?? null
      if (words.length > (mark === null ? 1 : 2))
        throw new Error(`${words.join(' ')}: the mark is one of ${MARKS.join(', ')}`)
      return { mark, text }
    })
}

function withoutBlocks(text: string): string {
  return text.replace(/^( *)```.*\n[\s\S]*?^\1```$/gm, '')
}

/** Contents of `inline code`. */
export function codeSpansOf(text: string): string[] {
  return [...withoutBlocks(text).matchAll(/`([^`\n]+)`/g)].map((match) => match[1]!)
}

export interface Link {
  /** From the same folder as the path of the page. */
  readonly target: string
  readonly anchor: string | undefined
}

/** The links and pictures of a page, except those on the web. */
export function linksOf({ path, text }: SourceFile): Link[] {
  return [...withoutBlocks(text).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(([, file, anchor]) => ({
    target: file === '' ? path : posix.join(posix.dirname(path), file!),
    anchor,
  }))
}

/** Anchors as GitHub makes them from headings. */
export function anchorsOf(text: string): Set<string> {
  const headings = [...withoutBlocks(text).matchAll(/^#+ (.+)$/gm)].map((match) => match[1]!)
  return new Set(
    headings.map((heading) =>
      heading
        .toLowerCase()
        .replace(/[^\w\- ]/g, '')
        .replaceAll(' ', '-'),
    ),
  )
}

/** The text below a heading, up to the next one of its level or a higher one. @throws Error when there is no such heading */
export function sectionOf(text: string, heading: string): string {
  const lines = text.split('\n')
  const start = lines.findIndex((line) => /^#+ /.test(line) && line.replace(/^#+ /, '') === heading)
  if (start < 0) throw new Error(`there is no heading ${heading}`)
  const levelOf = (line: string) => /^(#+) /.exec(line)?.[1]?.length ?? Number.POSITIVE_INFINITY
  const length = lines.slice(start + 1).findIndex((line) => levelOf(line) <= levelOf(lines[start]!))
  return lines.slice(start + 1, length < 0 ? undefined : start + 1 + length).join('\n')
}

/** `code` in the first column of all tables. */
export function firstColumnOf(text: string): string[] {
  return [...text.matchAll(/^\| (`[^|]+) \|/gm)].flatMap((match) => codeSpansOf(match[1]!))
}
