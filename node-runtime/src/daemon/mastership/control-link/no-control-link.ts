/** The link of a node whose network has no control plane: it never has a session. */
import type { ControlLink } from '@baton/shared/wire/control-link'
import { unreachable } from './http-answer.ts'

const refuse = async () => unreachable('this network has no control plane')

export const NO_CONTROL_LINK: ControlLink = {
  connected: false,
  roundTripMs: null,
  start: () => undefined,
  stop: async () => undefined,
  send: () => false,
  request: refuse,
  pollMasters: () => undefined,
  carry: refuse,
}
