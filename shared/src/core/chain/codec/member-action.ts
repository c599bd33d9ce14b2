/** Encodes the actions about members, as `[kind, ...fields]`. */

import { unreachable } from '../../../base/assert.ts'
import { type FieldReader, MalformedField } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import { LIMITS } from '../../../base/limits.ts'
import { MEMBER_ACTIONS, type MemberAction } from '../../../formats/members/change.ts'
import { encodeChange, motionSchema, readChange } from '../../../formats/members/change-codec.ts'

export function encodeMemberAction(action: MemberAction): readonly unknown[] {
  const { kind } = action
  switch (kind) {
    case 'sign-change':
      return [
        kind,
        encodeChange(action.change),
        action.signatures.map((one) => [publicKeyBytes(one.key), one.signature]),
      ]
    case 'activate':
      return [kind, action.cluster, action.height]
    case 'keep-owner':
    case 'replace-owner':
      return [kind, action.cluster]
    case 'vote-application':
      return [kind, hashToBytes(action.module), action.from]
    default:
      return unreachable(kind)
  }
}

/** Throws `MalformedField`. */
export function readMemberAction(fields: FieldReader): MemberAction {
  const kind = fields.oneOf(...MEMBER_ACTIONS)
  switch (kind) {
    case 'sign-change': {
      const change = readChange(fields, motionSchema)
      const signatures = fields.list(LIMITS.clusters, (item) =>
        item.array((pair) => ({ key: pair.publicKey(), signature: pair.signature() })),
      )
      if (signatures.length === 0) throw new MalformedField('the change has no signature')
      return { kind, change, signatures }
    }
    case 'activate':
      return { kind, cluster: fields.cluster(), height: fields.height() }
    case 'keep-owner':
    case 'replace-owner':
      return { kind, cluster: fields.cluster() }
    case 'vote-application':
      return { kind, module: fields.hash(), from: fields.height() }
    default:
      return unreachable(kind)
  }
}
