import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { afterAll, expect, test } from 'vitest'
import { processOf } from '../../../node-runtime/src/platform/program/process-of.ts'
import { signingKeyOf } from '../../../node-runtime/src/setup/identity/key-options.ts'
import { signerCommand } from '../../../node-runtime/src/setup/identity/signer-command.ts'
import { signWith } from '../../../node-runtime/src/setup/identity/signing-key.ts'
import { OWNER_C1, OWNER_C2 } from '../../support/samples/fixed-network.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-signer-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const MESSAGE = new Uint8Array(8)
const SIGNATURE = await signEd25519(OWNER_C1.privateKey, MESSAGE)
const ANSWER = `echo ${Buffer.from(SIGNATURE).toString('base64')}`

test('[FO4] a command that hangs is ended with what it has started, and the error does not repeat its PIN', async () => {
  const file = join(folder, 'pid')
  const sign = signerCommand(`PIN=4711; sleep 600 & echo $! > ${file}; wait`, { BATON_SIGNER_SECONDS: '2' })
  const error = await sign(MESSAGE).catch((thrown: unknown) => thrown)
  expect(error).toMatchObject({
    code: 'SIGNER_FAILED',
    message: expect.stringContaining('has not answered within 2 s'),
  })
  expect(`${error} ${JSON.stringify(error)}`).not.toContain('4711')
  await expect.poll(() => processOf(Number(readFileSync(file, 'utf8')))?.isZombie ?? true).toBe(true)
})

test('[FO4] endless output fails, and an agent that keeps the output open does not hold a signature back', async () => {
  const patient = { BATON_SIGNER_SECONDS: '3600' }
  await expect(signerCommand('yes', patient)(MESSAGE)).rejects.toThrow('did not answer with 64 bytes')
  const file = join(folder, 'agent')
  expect(await signerCommand(`sleep 600 & echo $! > ${file}; ${ANSWER}`, patient)(MESSAGE)).toEqual(SIGNATURE)
  process.kill(Number(readFileSync(file, 'utf8')))
})

test('[FO4] the command runs once at a time, and not again after a failure', async () => {
  const log = join(folder, 'log')
  const sign = signerCommand(`echo in >> ${log}; test $(wc -l < ${log}) -lt 5 || exit 1; ${ANSWER}; echo out >> ${log}`)
  const results = await Promise.allSettled(Array.from({ length: 6 }, () => sign(MESSAGE)))
  expect(results.map(({ status }) => status === 'fulfilled')).toEqual([true, true, false, false, false, false])
  expect(readFileSync(log, 'utf8')).toBe('in\nout\nin\nout\nin\n')
})

test('[FO4] a signature counts only if it is that of the named public key', async () => {
  const keyOf = (publicKey: string) => signingKeyOf({ signerCommand: ANSWER, publicKey })
  expect(await signWith(await keyOf(OWNER_C1.publicKey), MESSAGE)).toEqual(SIGNATURE)
  await expect(signWith(await keyOf(OWNER_C2.publicKey), MESSAGE)).rejects.toMatchObject({ code: 'SIGNER_FAILED' })
  for (const options of [{}, { signerCommand: ANSWER }, { key: 'a', signerCommand: ANSWER, publicKey: 'b' }]) {
    await expect(signingKeyOf(options)).rejects.toThrow('give either --key, or --signer-command with --public-key')
  }
})
