/** Text with columns in braces, such as `receivable/{Invoice no.}`. `{{` and `}}` stand for braces. */
import { failure, type Result, success } from '@baton/shared/base/result'

export type Part = { readonly text: string } | { readonly column: string }
export type Template = readonly Part[]

/** The name of a column may have braces itself, when they come in pairs: `{Amount {EUR}}`. */
const PART = /\{\{|\}\}|\{((?:[^{}]|\{[^{}]*\})+)\}|[^{}]+|[{}]/g

/** Fails with BAD_REQUEST. */
export function parseTemplate(text: string): Result<Template> {
  const parts: Part[] = []
  for (const [part, column] of text.matchAll(PART)) {
    if (column !== undefined) parts.push({ column: column.trim() })
    else if (part === '{' || part === '}') {
      return failure(
        'BAD_REQUEST',
        `${text} has a brace without its pair: write {{ or }} for a brace that names no column`,
      )
    } else parts.push({ text: part === '{{' || part === '}}' ? part[0]! : part })
  }
  return success(parts)
}

export function columnsOf(template: Template): readonly string[] {
  return template.flatMap((part) => ('column' in part ? [part.column] : []))
}
