import type { ErrorOwner } from '@baton/shared/base/errors'

/** Exit statuses from sysexits(3), by who has to act on the error. 0 is success, 64 a wrong command line. */
export const EXIT_STATUS = {
  config: 78,
  client: 65,
  peer: 76,
  storage: 74,
  fenced: 75,
  'control-plane': 69,
  internal: 70,
} as const satisfies Record<ErrorOwner, number>

export const EXIT_USAGE = 64

/** A service that ends with one of these stays down until an operator has acted. After any other failure, systemd restarts it. */
export const FINAL_STATUSES: readonly number[] = [EXIT_USAGE, EXIT_STATUS.fenced, EXIT_STATUS.config]
