/** The program that the last release keeps for its Java library, with the present library and a real node. */
import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { describe, expect, onTestFinished, test } from 'vitest'
import { newReadingKey } from '../../../node-runtime/src/client/index.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { classPath } from '../../support/java/driver.ts'
import { MAVEN_MS, QUICK_JVM, ROOT, run } from '../../support/java/maven.ts'
import { unpackPart } from '../../support/released/folders.ts'
import { compileJavaProgram, JAVA_PROGRAM } from '../../support/released/java-program.ts'
import { LAST_RELEASE } from '../../support/released/releases.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'

const MODULE = join(ROOT, 'node-runtime/samples/shipments/shipments-1.mjs')
const PRINTED = `paid [true, true, false]
again [true, true]
refused [INSUFFICIENT_BALANCE]
balance [30, true]
asset [1000, 100, 2]
record [1, paid, 1]
effect [30, c1/eur, true]
state [DECIDED, true]
voters [[c1]]
followed [true, true]
event [shipment/s1/registered]
sealed [false, rate 2.90]
`

/** Runs the class in this folder against a new network. @returns what it has printed */
async function runProgram(folder: string): Promise<string> {
  const classes = [folder, await classPath()].join(delimiter)
  const network = await E2eNetwork.start({
    clusters: [1],
    preset: 'metro',
    module: MODULE,
    prepare({ nodes }) {
      for (const { configFile } of nodes)
        writeFileSync(configFile, `application = "${MODULE}"\n${readFileSync(configFile, 'utf8')}`)
    },
  })
  onTestFinished(() => network.stop())
  const { genesisFile, nodes, owners } = network.files
  const [payee, readingKey] = [join(folder, 'payee.json'), join(folder, 'reading.json')]
  writeFileSync(payee, await exportPrivateJwk(await generateKeyPair()))
  writeFileSync(readingKey, newReadingKey())
  const given = [genesisFile, nodes[0]!.apiAddress, owners[0]!.keyFile, payee, readingKey]
  return run(folder, 'java', ...QUICK_JVM, '-cp', classes, JAVA_PROGRAM, ...given)
}

describe('a Java program for the library of the last release', { timeout: MAVEN_MS }, () => {
  test('[API31] works with the present library as it was compiled', async () => {
    expect(await runProgram(unpackPart(LAST_RELEASE, 'java', temporaryFolder()))).toBe(PRINTED)
  })

  test('[API31] compiles with the present library, and works', async () => {
    const [kept, folder] = [unpackPart(LAST_RELEASE, 'java', temporaryFolder()), temporaryFolder()]
    await compileJavaProgram(join(kept, `${JAVA_PROGRAM}.java`), folder)
    expect(await runProgram(folder)).toBe(PRINTED)
  })
})
