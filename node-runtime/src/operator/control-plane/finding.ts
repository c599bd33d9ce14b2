import { BatonError } from '@baton/shared/base/errors'

/** One line of `baton control-plane check`. */
export interface Finding {
  readonly what: string
  readonly ok: boolean
  readonly detail: string
}

/** A coded error becomes the result. */
export async function asked<T>(answer: Promise<T>): Promise<T | BatonError> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof BatonError) return error
    throw error
  }
}

export function inWords({ message, remedy }: BatonError): string {
  return remedy === undefined ? message : `${message}; ${remedy}`
}
