import { BatonError } from '@baton/shared/base/errors'
import { WAY_TO_UPGRADE } from '@baton/shared/wire/versions'

/** PV1: the versions before the last release. Their answers lack fields that this program reads. */
const OUTDATED = /^0\.[0-5]\.\d{1,3}$/

/** @param status a node's answer to `/v1/status` @throws BatonError PROTOCOL_VERSION */
export function refuseOutdated(url: string, status: unknown): void {
  const { version } = Object(status)
  if (typeof version === 'string' && OUTDATED.test(version))
    throw new BatonError('PROTOCOL_VERSION', `${url} runs Baton ${version}, which is too old for this program`, {
      remedy: `upgrade that node. ${WAY_TO_UPGRADE}`,
    })
}
