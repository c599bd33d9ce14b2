/** `baton kubernetes write`. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { configBeforeStart } from '../../daemon/load-config.ts'
import { siteIn } from '../../operator/control-plane/folder.ts'
import { MAIN_MODULE } from '../../operator/control-plane/worker-modules.ts'
import type { ControlPlaneSource } from '../../operator/kubernetes/control-plane-manifests.ts'
import { checkImage, checkNamespace } from '../../operator/kubernetes/labels.ts'
import { manifestFiles, SECRETS } from '../../operator/kubernetes/manifest-files.ts'
import { bytesIn } from '../../operator/kubernetes/node-files.ts'
import { CONFIG_FILE } from '../../operator/network/node-folder.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { BUDGET_MIB } from '../../platform/memory-budget.ts'
import { printJson, printLines } from '../../platform/program/command-io.ts'
import { VERSION } from '../../platform/program/version.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { apiIssuer } from '../../setup/identity/api-certificate.ts'
import { readKeyFile } from '../../setup/identity/key-file.ts'
import type { Options } from './commands.ts'

type WriteOptions = Options['kubernetes']['write']

const WORD = '[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?'
const DOMAIN = '[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?'
const FORMS = {
  size: [/^[1-9]\d{0,5}[MGT]i$/, 'a size such as 768Mi or 100Gi'],
  cpu: [/^[1-9]\d{0,5}m?$/, 'a number of processors such as 2 or 500m'],
  label: [new RegExp(`^(?:${DOMAIN}/)?${WORD}$`), 'the name of a label'],
  zone: [new RegExp(`^[a-z0-9-]+=${WORD}$`), 'SITE=VALUE, such as x=eu-central-1a'],
  name: [new RegExp(`^${DOMAIN}$`), 'a name in Kubernetes'],
  cidr: [/^[\da-f.:]+\/\d{1,3}$/i, 'a network such as 10.0.0.0/28'],
  header: [/^[A-Za-z][A-Za-z0-9-]*$/, 'the name of a header'],
} as const

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function write(folders: readonly string[], options: WriteOptions): Promise<void> {
  const { out, storageClass, authorityCa } = options
  const namespace = checkNamespace(options.namespace)
  const isNode = (folder: string) => existsSync(join(folder, CONFIG_FILE))
  const nodes = folders.filter(isNode).map(configIn)
  const controlPlane = controlPlaneOf(
    folders.filter((folder) => !isNode(folder)),
    options,
  )
  const sites = new Set<string>([
    ...nodes.map(({ site }) => site),
    ...(controlPlane === null ? [] : [siteIn(controlPlane.folder) ?? []].flat()),
  ])
  const placement = {
    namespace,
    siteLabel: checked('--site-label', options.siteLabel, 'label'),
    zones: zonesOf(options.zones ?? [], sites),
    storageClass: storageClass === undefined ? null : checked('--storage-class', storageClass, 'name'),
    isUserAssigned: options.openshift === true,
    authorityCa: authorityCa === undefined ? null : certificatesIn(authorityCa),
  }
  const apiServers = (options.apiServer ?? []).map((cidr) => checked('--api-server', cidr, 'cidr'))
  const { files, notes } = manifestFiles({ nodes, sizes: sizesOf(nodes, options), controlPlane, placement, apiServers })
  const issuers = await Promise.all(
    nodes.map(async ({ node, keyFile }) => apiIssuer(node, await readKeyFile(keyFile, () => true))),
  )
  if (issuers.length > 0)
    files.push({ path: 'monitoring/api-ca.pem', content: issuers.map((one) => `${one.toString('pem')}\n`).join('') })
  writeNewFiles(out, files)
  if (options.json === true) {
    printJson({ folder: out, files: files.map(({ path }) => path), notes })
    return
  }
  const pinned = (site: string) => `${placement.siteLabel}=${placement.zones.get(site) ?? site}`
  printLines(
    `The manifests are in ${out}. Its ${SECRETS} has private keys: keep that file out of version control, and apply it by itself.`,
    ...nodes.map(({ node, site }) => `${node} runs only on hosts with the label ${pinned(site)}`),
    ...notes.map((note) => `note: ${note}`),
    `Next: kubectl apply --server-side -f ${shellWord(join(out, SECRETS))}`,
    `Then: kubectl apply --server-side -k ${shellWord(out)}`,
  )
}

function configIn(folder: string): NodeConfig {
  return configBeforeStart(join(folder, CONFIG_FILE))
}

function sizesOf(nodes: readonly NodeConfig[], { image, storage, memory, cpu }: WriteOptions) {
  const validator = nodes.find(
    ({ engine }) => engine?.kind === 'cometbft' && 'remote' in engine && engine.remote === null,
  )
  if (validator !== undefined && image === undefined) {
    throw new BatonError(
      'BAD_REQUEST',
      `${validator.node} starts the daemon of a chain, which the image of Baton does not have`,
      {
        remedy: "build an image from Baton's that adds the daemon, and name it with --image",
      },
    )
  }
  const limit = checked('--memory', memory ?? (validator === undefined ? '1Gi' : '8Gi'), 'size')
  if (limit.endsWith('Mi') && Number.parseInt(limit, 10) < BUDGET_MIB.least) {
    throw new BatonError('BAD_REQUEST', `--memory ${limit} is less than the ${BUDGET_MIB.least}Mi that a node needs`)
  }
  return {
    image: checkImage(image ?? `baton:${VERSION}`),
    storage: checked('--storage', storage, 'size'),
    memory: limit,
    cpu: checked('--cpu', cpu, 'cpu'),
  }
}

function controlPlaneOf(folders: readonly string[], options: WriteOptions): ControlPlaneSource | null {
  const {
    authorityKey: keyFile,
    certificate,
    certificateKey: key,
    clientAddressHeader: header,
    controlPlaneImage,
  } = options
  const [folder, second] = folders
  const other = folders.find((one) => !existsSync(join(one, MAIN_MODULE))) ?? second
  if (other !== undefined) {
    throw new BatonError(
      'BAD_REQUEST',
      `${other} has no ${CONFIG_FILE}, and is not the folder of the one control plane`,
      {
        remedy: 'name the folder of each node, such as trade/nodes/c1-n1 or trade/nodes/c1-*',
      },
    )
  }
  if (folder === undefined) {
    if ([keyFile, certificate, key, header, controlPlaneImage].every((given) => given === undefined)) return null
    throw new BatonError('BAD_REQUEST', 'an option is for the control plane, whose folder is not named')
  }
  if (keyFile === undefined) throw new BatonError('BAD_REQUEST', `the control plane in ${folder} needs --authority-key`)
  if ((certificate === undefined) !== (key === undefined)) {
    throw new BatonError('BAD_REQUEST', 'TLS needs both --certificate and --certificate-key')
  }
  return {
    folder,
    keyFile,
    image: checkImage(controlPlaneImage ?? `baton-control-plane:${VERSION}`),
    tls: certificate === undefined || key === undefined ? null : { certificate, key },
    clientAddressHeader: header === undefined ? null : checked('--client-address-header', header, 'header'),
  }
}

function zonesOf(pairs: readonly string[], sites: ReadonlySet<string>): ReadonlyMap<string, string> {
  const zones = new Map(pairs.map((pair) => checked('--zones', pair, 'zone').split('=') as [string, string]))
  const unknown = [...zones.keys()].find((site) => !sites.has(site))
  if (unknown === undefined && zones.size === pairs.length) return zones
  const what = unknown === undefined ? 'a site twice' : `the site ${unknown}, where nothing runs`
  throw new BatonError('BAD_REQUEST', `--zones names ${what}`, { remedy: `choose from: ${[...sites].join(', ')}` })
}

/** The file becomes public, so a key in it must stay out. */
function certificatesIn(file: string): string {
  const found = String(bytesIn(file)).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  if (found === null) throw new BatonError('BAD_REQUEST', `${file} has no certificate in PEM`)
  return `${found.join('\n')}\n`
}

function checked(option: string, text: string, form: keyof typeof FORMS): string {
  const [pattern, what] = FORMS[form]
  if (pattern.test(text)) return text
  throw new BatonError('BAD_REQUEST', `${option} "${text}" is not ${what}`)
}
