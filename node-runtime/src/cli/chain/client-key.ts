import { KEY_OPTIONS, type KeyOptions, signingKeyOf } from '../../setup/identity/key-options.ts'
import { loadAnyKey } from '../../setup/identity/load-key.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'

/** Unlike that of an owner, the key of a client may be readable by others, such as a secret that is mounted in a container. */
export function clientKeyOf(options: KeyOptions): Promise<SigningKey> {
  return signingKeyOf(options, KEY_OPTIONS, loadAnyKey)
}
