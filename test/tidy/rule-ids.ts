import type { SourceFile } from './source-files.ts'

/** `RG3`, `NW10`, `API1`: a prefix per area and a number. */
const ID = /\b[A-Z]{2,4}[1-9]\d?\b/g
const OPENING = /^(?:\s*[-*]\s+|\|\s*|#+ )[*`[\]]*((?:[A-Z]{2,4}[1-9]\d?\b[\s,*`\]–-]*(?:to )?)+)/
const PLANNED = /^[^A-Za-z0-9]*planned\b/i

export interface DeclaredRule {
  /** False while every SPEC.md that names it calls it planned. */
  readonly built: boolean
}

/**
 * Rules that the SPEC.md files declare: ids that open a list item, a table row or a heading. One is planned when `(planned)`
 * follows it, or when the heading it stands under says so.
 */
export function rulesOfSpecs(specs: readonly SourceFile[]): Map<string, DeclaredRule> {
  const rules = new Map<string, DeclaredRule>()
  for (const { text } of specs) {
    let plannedSection = false
    for (const line of text.split('\n')) {
      if (/^#+ /.test(line)) plannedSection = /\bplanned\b/i.test(line)
      const opening = OPENING.exec(line)
      if (opening === null) continue
      const built = !plannedSection && !PLANNED.test(line.slice(opening[0].length))
      for (const [id] of opening[1]!.matchAll(ID)) rules.set(id, { built: built || (rules.get(id)?.built ?? false) })
    }
  }
  return rules
}

/** Rule ids in the brackets that open a test's title → the files with such a test. */
export function rulesOfTitles(tests: readonly SourceFile[]): Map<string, string[]> {
  const rules = new Map<string, string[]>()
  for (const { path, text } of tests) {
    for (const match of text.matchAll(/\b(?:test|it|describe)(?:\.each\([\s\S]*?\))?\(\s*['"`]\[([^\]]+)\]/g)) {
      for (const [id] of match[1]!.matchAll(ID)) {
        const paths = rules.get(id) ?? []
        if (!paths.includes(path)) paths.push(path)
        rules.set(id, paths)
      }
    }
  }
  return rules
}

export interface RuleText {
  readonly id: string
  readonly text: string
}

/** The rules of `shared/RULES.md`: each is a heading that begins with its id, and what follows up to the next heading. */
export function textsOfRules(text: string): RuleText[] {
  return text
    .split(/^#+ /m)
    .map((section) => /^([A-Z]{2,4}[1-9]\d?) .*\n([\s\S]*)$/.exec(section))
    .flatMap((match) => (match === null ? [] : [{ id: match[1]!, text: match[2]! }]))
}

const REPEATED_WORDS = 10

/** Each run of ten or more words of a rule that a document repeats. */
export function repeatedRules(rules: readonly RuleText[], documents: readonly SourceFile[]): string[] {
  const runs = new Map<string, string>()
  for (const { id, text } of rules) {
    const words = wordsOf(text)
    for (let at = 0; at + REPEATED_WORDS <= words.length; at += 1) runs.set(runAt(words, at), id)
  }
  return documents.flatMap(({ path, text }) => {
    const words = wordsOf(text)
    const found: string[] = []
    for (let at = 0; at < words.length; at += 1) {
      const id = runs.get(runAt(words, at))
      if (id === undefined) continue
      let end = at
      while (runs.get(runAt(words, end + 1)) === id) end += 1
      found.push(`${path} repeats ${id}: ${words.slice(at, end + REPEATED_WORDS).join(' ')}`)
      at = end
    }
    return found
  })
}

function runAt(words: readonly string[], at: number): string {
  return words.slice(at, at + REPEATED_WORDS).join(' ')
}

function wordsOf(text: string): string[] {
  const withoutTargets = text.replace(/\]\([^)\s]*\)/g, '')
  return withoutTargets.toLowerCase().match(/[\p{L}\d'’]+/gu) ?? []
}
