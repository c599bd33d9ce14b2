/** Of a node whose parts outside the core have nothing to report. */
export const NO_ALERTS = {
  chainAlert: null,
  split: null,
} as const
