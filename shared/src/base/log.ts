/** Structured log lines: an object of fields, then a sentence for people. */
export type LogFields = Readonly<Record<string, unknown>> & { readonly [Name in OwnField]?: never }

/**
 * Fields that the logger itself writes on every line, so a line has no other use for these names. `node` and `cluster` name the writer. What a line is
 * about has other names: `peer` or `master` for a node, `of` for a cluster.
 */
export const OWN_FIELDS = ['node', 'cluster', 'level', 'at', 'msg'] as const
type OwnField = (typeof OWN_FIELDS)[number]

export type LogMethod = (fields: LogFields, message: string) => void

export interface Log {
  readonly debug: LogMethod
  readonly info: LogMethod
  readonly warn: LogMethod
  readonly error: LogMethod
  readonly fatal: LogMethod
  /** A log that adds `fields` to every line. */
  with(fields: LogFields): Log
}
