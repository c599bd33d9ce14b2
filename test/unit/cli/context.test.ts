import { once } from 'node:events'
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { delimiter, dirname, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { connected, namedAuthorityUrl, operatorTokens } from '../../../node-runtime/src/cli/operator-connection.ts'
import { commandContext } from '../../../node-runtime/src/client/command-context.ts'
import { BatonClient, loadContext, readContext } from '../../../node-runtime/src/client/index.ts'
import { nodeUrls } from '../../../node-runtime/src/client/node-urls.ts'
import { type Context, contextText } from '../../../node-runtime/src/setup/config/context.ts'
import { ownNodes } from '../../../node-runtime/src/setup/config/own-node.ts'
import { makeAuthority } from '../../support/connections/x509.ts'
import { closedNetwork } from '../api/closed-network.ts'
import { runBaton } from './run-baton.ts'

const modeOf = (file: string) => statSync(file).mode & 0o777

function written(file: string, content: Context | string): string {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, typeof content === 'string' ? content : contextText(content), { mode: 0o600 })
  return file
}

test('[ID13] option, variable, named context, node of the folder, home and host count in this order', async () => {
  const { folder, files, prepare } = await closedNetwork()
  const { url, config } = await prepare('c1-n1')
  const at = (host: string) => ({ ...files.context, clusters: [{ cluster: 'c1', ownerKeys: [], urls: [host] }] })
  const BATON_CONTEXT = written(join(folder, 'named.json'), at('named:1'))
  written(join(folder, '.config/baton/context.json'), at('home:1'))
  const [onHost] = ownNodes([config.file])
  const here = { ...onHost!, file: join(process.cwd(), 'baton.toml') }
  expect([
    nodeUrls(['option:1'], { BATON_URL: 'variable:1', BATON_CONTEXT }),
    nodeUrls(undefined, { BATON_URL: 'variable:1', BATON_CONTEXT }),
    commandContext({ BATON_CONTEXT, HOME: folder }, [here]).urls,
    commandContext({ HOME: folder }, [here]).urls,
    commandContext({ HOME: folder }, [onHost!]).urls,
    commandContext({}, [onHost!]).urls,
    commandContext({}, [onHost!, { ...onHost!, network: 'other' }]).urls,
  ]).toEqual([['option:1'], ['variable:1'], ['named:1'], [url], ['home:1'], [url], []])
})

test('[ID13] contexts of one network merge, survive an editor, and a damaged one is named without its content', async () => {
  const { folder, files } = await closedNetwork()
  const { context } = files
  const text = readFileSync(files.contextFile, 'utf8')
  const edited = `\uFEFF${text.replaceAll('\n', '\r\n')}`
  expect(readContext(edited)).toEqual(await loadContext(written(join(folder, 'edited'), edited)))
  expect(JSON.stringify(readContext(text))).not.toContain(context.clusters[0]!.operatorToken)
  const merged = (...all: (Context | string)[]) =>
    commandContext({ BATON_CONTEXT: all.map((one, at) => written(join(folder, `${at}`), one)).join(delimiter) }, [])
  expect(merged(...context.clusters.map((one) => ({ ...context, clusters: [one] }))).clusters).toEqual(context.clusters)
  const genesis = { ...context.genesis, createdAt: '2020-01-01T00:00:00.000Z' }
  expect(() => merged(context, { ...context, genesis })).toThrow('different networks')
  for (const damaged of ['', text.slice(0, 700), text.replace('"urls"', '"url"'), context.clusters[0]!.apiToken!])
    expect(() => merged(context, damaged)).toThrow(/^(?!.*eyJ).*1 is not a context/)
  await expect(loadContext(join(folder, 'missing'))).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE' })
})

test('[ID13] `operator create` derives cluster, genesis and addresses, and a client gets no operator token', async () => {
  const { folder, files, serve } = await closedNetwork()
  const { config } = await serve('c2-n1')
  const create = `operator create --role client --name app --expires 1d --out app.token --owner-key ${files.owners[1]!.keyFile}`
  const done = await runBaton(create.split(' '), { cwd: folder, env: { BATON_CONTEXT: files.contextFile } })
  expect(done.status, done.stderr).toBe(0)
  const file = join(folder, 'app.context.json')
  expect(readFileSync(file, 'utf8')).not.toContain('operatorToken')
  const options = await loadContext(file)
  expect(options.urls).toEqual(files.context.clusters[1]!.urls)
  const client = new BatonClient(options)
  await client.status().finally(() => client.close())
  const ofNode = ['context.json', 'api.pem', '../api.tokens'].map((name) => join(config.dataFolder, name))
  for (const secret of [file, join(folder, 'app.token'), files.contextFile, ...ofNode])
    expect(modeOf(secret)).toBe(0o600)
})

test('[ID13] a command takes the token of the cluster or node that it is about', async () => {
  const { folder, files } = await closedNetwork()
  const server = createServer(({ url }, response) => {
    const state = { members: [{ node: `${url!.split('/').at(-1)}-n1` }] }
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ state, heard: [] }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const authorityUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  vi.stubEnv('BATON_CONTEXT', written(join(folder, 'context'), { ...files.context, authorityUrl }))
  onTestFinished(() => void [server.close(), vi.unstubAllEnvs()])
  const chosen = (about: Parameters<typeof connected>[0]) =>
    connected(about, {}, async ({ operator }) => operator.cluster)
  const abouts = [{ cluster: 'c2' }, { node: 'c2-n1' }, { node: 'c1-n1' }]
  expect(await Promise.all(abouts.map(chosen))).toEqual(['c2', 'c2', 'c1'])
  await expect(chosen({ node: 'c3-n1' })).rejects.toThrow('none of c1, c2 has a node c3-n1')
})

test('[ID13, MJ1] the control plane of a context gets no token of a cluster that is its own arbiter', async () => {
  const { files } = await closedNetwork(['c2'])
  vi.stubEnv('BATON_CONTEXT', files.contextFile)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(operatorTokens().map((held) => namedAuthorityUrl({}, held))).toEqual([files.context.authorityUrl, undefined])
})

test('[ID13] in its folder, a command reaches a node whose own certificate has only another name', async () => {
  const { files, serve } = await closedNetwork()
  const { configFile } = files.nodes[0]!
  const cwd = dirname(configFile)
  const { certificate, key } = await (await makeAuthority('bank')).issue('c1-n1.example.org')
  written(join(cwd, 'own.pem'), `${certificate}\n${key}`)
  written(
    configFile,
    readFileSync(configFile, 'utf8').replace('tls = true', 'certificate = "own.pem"\nkey = "own.pem"'),
  )
  await serve('c1-n1')
  const asked = await runBaton(['can-stop', '--look'], { cwd, env: { BATON_URL: undefined as never } })
  expect(asked).toMatchObject({ status: 0, stderr: '' })
})
