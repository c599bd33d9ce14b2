/** A Worker and a browser have no files. */

import { BatonError } from '@baton/shared/base/errors'

export const loadContext = refusing('loadContext', 'readContext')
export const loadKey = refusing('loadKey', 'importKey')
export const loadReadingKey = refusing('loadReadingKey', 'importReadingKey')

function refusing(call: string, instead: string) {
  return async (): Promise<never> => {
    throw new BatonError('BAD_REQUEST', `${call} reads a file, and this platform has none`, {
      remedy: `give the text of the file to ${instead}`,
    })
  }
}
