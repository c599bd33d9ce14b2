/** A remote signer for a plain CometBFT node that remembers nothing: it signs whatever `allows` lets through, also twice. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import { readValidatorKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'
import { SignerLink } from '../../../node-runtime/src/daemon/engines/cometbft/link/signer-link.ts'
import { cometbftSigner, signWithKey } from '../../../node-runtime/src/daemon/engines/cometbft/signer.ts'
import type { ChainHome } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'

export class ForgetfulSigner {
  /** For `CometbftChain.start`. */
  readonly options: readonly string[]
  readonly #link: SignerLink

  /** Deletes the socket file of an earlier process, so create one for each start of the node. */
  constructor({ folder }: ChainHome, allows: (request: SignRequest) => boolean) {
    const path = join(folder, 'signer.sock')
    rmSync(path, { force: true })
    this.options = ['--priv_validator_laddr', `unix://${path}`]
    const keyFile = join(folder, 'config/priv_validator_key.json')
    const key = readValidatorKey(new KeyFile({ keyFile, passphraseFile: null }))
    this.#link = new SignerLink({
      address: { path },
      answer: cometbftSigner({
        key,
        signing: signWithKey(key),
        ask: async (request) =>
          allows(request) ? { signs: true, date: request.date } : { signs: false, why: 'not now', last: null },
        onAnswered: () => undefined,
      }),
      failed: () => undefined,
    })
    this.#link.start()
  }

  stop(): void {
    this.#link.stop()
  }
}
