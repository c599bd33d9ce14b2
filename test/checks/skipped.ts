/** The exit status of a check whose tool is not installed. `npm test` shows it, and counts it neither as passed nor as failed. */
export const SKIPPED = 77
