/** The write-ahead log of an engine, on real processes. `long/engine-log.test.ts` has large logs and lost disks. */
import { generateKeyPairSync, verify } from 'node:crypto'
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LIMITS } from '@baton/shared/base/limits'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'
import { testNetwork } from '../../node-runtime/src/trial/testing/index.ts'
import type { E2eNetwork } from '../support/e2e/network.ts'
import { enginePid, openLog, SLOT_SIGNER, startGuarded, takingPart } from '../support/engines/guarded.ts'
import { framed, LogClient, recordsIn } from '../support/engines/log-client.ts'

describe('in a cluster that is its own arbiter', () => {
  let network: E2eNetwork
  beforeAll(async () => {
    network = await startGuarded({ clusters: [3], majorities: ['c1'], policy: { durability: 'required' } })
  })
  afterAll(() => network?.stop())

  test('[WL1] a read returns the last checkpoint and all later appends', async () => {
    const { log, body } = await openLog(network)
    expect(body).toHaveLength(0)
    expect(statSync(log.socket).mode & 0o777).toBe(0o600)
    expect(await log.append(framed('a', '', 'b'))).toBe(14)
    expect(await log.append(framed())).toBe(14)
    expect(recordsIn(await log.read())).toEqual(['a', '', 'b'])
    expect(await log.checkpoint(framed('state'))).toBe(9)
    const many = Array.from({ length: 100 }, (_, at) => `${at}`)
    await Promise.all(many.map((record) => log.append(framed(record))))
    const [first, ...later] = recordsIn(await log.read())
    expect([first, later.sort()]).toEqual(['state', many.sort()])
    expect(await log.checkpoint(framed())).toBe(0)
    expect(await log.read()).toHaveLength(0)
  })

  test('[WL1, WL5] a request that is malformed or too large stores nothing, and its writer can go on', async () => {
    const { log } = await openLog(network)
    await log.checkpoint(framed('kept'))
    for (const body of [framed('cut').subarray(0, -1), Buffer.concat([framed('whole'), Buffer.alloc(3)])]) {
      await expect(log.append(body)).rejects.toThrow('400 BAD_REQUEST')
      await expect(log.checkpoint(body)).rejects.toThrow('400 BAD_REQUEST')
    }
    await expect(log.post('truncate')).rejects.toThrow('404 NOT_FOUND')
    await expect(log.append(framed(Buffer.alloc(LIMITS.appendedBytes - 3)))).rejects.toThrow('413 BODY_TOO_LARGE')
    await expect(log.checkpoint(framed(Buffer.alloc(LIMITS.checkpointBytes - 3)))).rejects.toThrow('413 BODY_TOO_LARGE')
    expect(await log.append(framed(Buffer.alloc(LIMITS.appendedBytes - 4)))).toBe(8 + LIMITS.appendedBytes)
  })

  test('[WL2] only the process that has read last may write, and only the master answers', async () => {
    const { log: first, master } = await openLog(network)
    await first.checkpoint(framed('first'))
    const second = new LogClient(network.node(master).files)
    await expect(second.append(framed('unread'))).rejects.toThrow('400 BAD_REQUEST')
    await second.read()
    await expect(first.append(framed('fenced'))).rejects.toThrow('409 LOWER_TOKEN')
    await expect(first.checkpoint(framed('fenced'))).rejects.toThrow('409 LOWER_TOKEN')
    await second.append(framed('second'))
    for (const { files } of network.nodes.filter(({ files }) => files.node !== master))
      await expect(new LogClient(files).read()).rejects.toThrow('503 NOT_MASTER')
    expect(recordsIn(await second.read())).toEqual(['first', 'second'])
  })

  test('[WL6] a program that ends is started again, and takes part only when it has read the log', async () => {
    const master = await takingPart(network)
    const wait = join(network.node(master).files.folder, 'wait')
    writeFileSync(wait, '')
    const before = enginePid(network, master)
    process.kill(before, 'SIGKILL')
    await expect.poll(() => enginePid(network, master)).not.toBe(before)
    const voting = async () => (await network.status(master))?.voting
    await expect.poll(voting).toMatchObject({ state: 'held-back', why: expect.stringContaining('not read the log') })
    expect(await voting()).not.toHaveProperty('isGuarded')
    rmSync(wait)
    await expect.poll(voting).toMatchObject({ state: 'takes-part', isGuarded: true })
  })

  test('[WL1, WL2, WL6] a frozen master that wakes up acknowledges nothing, and kills its program', async () => {
    const { log: old, master } = await openLog(network)
    await old.checkpoint(framed('before'))
    const pid = enginePid(network, master)
    network.node(master).freeze()
    const late = old.append(framed('late')).catch(String)
    const { log, body } = await openLog(network)
    expect(recordsIn(body)).toEqual(['before'])
    network.node(master).thaw()
    expect(await late).toMatch(/NOT_MASTER|LOWER_TOKEN/)
    await expect
      .poll(() => network.events(master))
      .toContainEqual(expect.objectContaining({ event: 'engine-ended', pid }))
    expect(recordsIn(await log.read())).toEqual(['before'])
  })
})

test('[WL1, WL6] under testNetwork, the slot signer signs no second value after a failover', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-signer-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const { privateKey, publicKey } = generateKeyPairSync('ed25519')
  const keyFile = join(folder, 'key.pem')
  writeFileSync(keyFile, privateKey.export({ type: 'pkcs8', format: 'pem' }))
  const hosts = new Map((await freePorts(2)).map((port, at) => [`c1-n${at + 1}`, `127.0.0.1:${port}`]))
  const run = [process.execPath, SLOT_SIGNER, keyFile, ...[...hosts].map((host) => host.join('='))]
  await using net = await testNetwork({ engine: { run } })
  /** The signer listens a moment after its read. */
  const ask = (node: string, slot: number, body: string) =>
    fetch(`http://${hosts.get(node)}/${slot}`, { method: 'POST', body }).then(
      (response) => response.text(),
      () => 'down',
    )
  const old = await net.master('c1')
  await expect.poll(() => ask(old.name, 7, 'a')).not.toBe('down')
  const signature = await ask(old.name, 7, 'a')
  expect(verify(null, Buffer.from('{"slot":7,"value":"a"}'), publicKey, Buffer.from(signature, 'base64'))).toBe(true)
  await old.kill()
  const { name } = await net.master('c1')
  await expect.poll(() => ask(name, 7, 'b')).toBe('the last slot is 7\n')
  expect(await ask(name, 6, 'a')).toBe('the last slot is 7\n')
  expect(await ask(name, 7, 'a')).toBe(signature)
  // A request that could write would end the old signer by itself.
  await expect.poll(() => ask(old.name, 6, 'a')).toBe('down')
})
