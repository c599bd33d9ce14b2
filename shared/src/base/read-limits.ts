/** LM10: how much is read from another party. Not in `LIMITS`, which the first load of the console carries. */
export const READ_LIMITS = {
  /** A text file that is read whole, unless its kind has a lower limit, in bytes. */
  textFileBytes: 64 * 1024 * 1024,
  /** Notices and proofs of changes in one file. */
  fileStatements: 16_384,
  /** JSON from another party: its depth, and its weight beyond what its length allows. A block can have four million small numbers. */
  jsonLevels: 128,
  jsonWeight: 5_000_000,
  /** An answer of a node, in bytes. Answers with blocks, receipts or entries of the state are larger. */
  nodeAnswerBytes: 8 * 1024 * 1024,
  ledgerAnswerBytes: 128 * 1024 * 1024,
} as const
