/** What makes a run fail. */
export type Rule =
  /** The network was not well in time, or a followed remedy has not helped. */
  | 'remedy'
  /** The diagnosis has named a cause that was not injected. */
  | 'cause'
  | 'false-ok'
  | 'false-wait'
  /** A command has confirmed what did not happen, or fails in a network that is well. */
  | 'command'
  /** Something acknowledged is lost, doubled or unprovable, or the validator has signed twice. */
  | 'data'
  /** A node has ended with the status of a bug. */
  | 'crash'

export class Violation extends Error {
  readonly rule: Rule

  constructor(rule: Rule, message: string) {
    super(message)
    this.rule = rule
  }
}

/** Ends a run as passed: Baton has handled a fork that it cannot prevent, and only people can choose a side. */
export class ReportedFork extends Error {}
