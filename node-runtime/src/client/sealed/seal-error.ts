import { BatonError } from '@baton/shared/base/errors'

const PUBLISH = 'ask the reader to run `baton reader publish`'
const DISTRUST = 'do not rely on the record; `baton query history` shows who wrote it'
const REMEDIES = {
  NO_KEY: `check the name, and ${PUBLISH}`,
  INVALID_KEY: PUBLISH,
  NAME_TAKEN: 'the reader publishes its key with a new --label, and gives its writers the name ACCOUNT/LABEL',
  FROZEN: 'name the successor of the account in its place',
  NOT_SEALED: 'read it without a reading key',
  NOT_A_READER: 'give your earlier reading keys too, or ask a writer of the record to run `baton reader reseal`',
  COPIED: DISTRUST,
  DAMAGED: DISTRUST,
}

/** Nothing can be sealed for a reader, or a value does not open. Its code is BAD_REQUEST. */
export class SealError extends BatonError {
  readonly refusal: keyof typeof REMEDIES

  constructor(refusal: SealError['refusal'], what: string, why: string) {
    super('BAD_REQUEST', `${what}: ${refusal}`, { why, remedy: REMEDIES[refusal], details: { refusal } })
    this.refusal = refusal
  }
}
