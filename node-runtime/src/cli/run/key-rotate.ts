import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { membersInFolder } from '../../setup/config/known-members.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { laterCertificateFile } from '../../setup/identity/identity-files.ts'
import { readKeyFile } from '../../setup/identity/key-file.ts'
import type { Options } from './commands.ts'
import { configOf, nextKeyFile } from './key-files.ts'

/** Creates the next key of a node; the current key stays in use until `keyInstall`. A second call shows the same key. */
export async function keyRotate({ config: file, json }: Options['key']['rotate']): Promise<void> {
  const config = configOf(file)
  const next = nextKeyFile(config)
  makeFolder(dirname(next), 0o700)
  if (!existsSync(next)) replaceFile(next, await exportPrivateJwk(await generateKeyPair()), true)
  const { publicKey } = await readKeyFile(next)
  if (json) return printJson({ file: next, publicKey })
  print(`${next} written (mode 0600)\npublic key: ${publicKey}`)
  const { genesis, cluster, node } = config
  const certificateFile = laterCertificateFile(config.certificateFile, config.dataFolder)
  if (clusterOf(membersInFolder(genesis, config.dataFolder), cluster)?.arbiter === undefined) {
    print(
      `Next, the owner runs: baton node certify --certificate ${shellWord(certificateFile)} --key ${publicKey} --out next.jws …`,
    )
    return
  }
  // MJ1: the other nodes identify an arbiter node by its key.
  print(
    `Next, the owner runs: baton node replace-key ${node} --cluster ${cluster} --key ${publicKey} --out member-key.jws …`,
  )
}
