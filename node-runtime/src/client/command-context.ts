/** ID13: what a command knows without options and variables: the context in use, and the nodes of this host. */

import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { readText } from '../platform/text/read-text.ts'
import type { Context } from '../setup/config/context.ts'
import { contextFiles, NODE_CONTEXT_FILE, readContextFiles } from '../setup/config/context-file.ts'
import { readGenesis } from '../setup/config/genesis-file.ts'
import { type OwnNode, ownNodes } from '../setup/config/own-node.ts'
import type { ClusterAccess } from './connections.ts'

export interface CommandContext {
  /** It is a node's, not a file that the user has chosen. */
  readonly isOfHost: boolean
  /** The nodes to ask, the preferred one first. */
  readonly urls: readonly string[]
  readonly authorityUrl: string | undefined
  /** A file with genesis. */
  readonly genesisFile: string | undefined
  readonly ca: string | undefined
  /** Those of the context in use. */
  readonly clusters: Context['clusters']
  /** Also those of the nodes of this host. A token goes only to its own cluster, so they do not disturb each other. */
  readonly access: readonly ClusterAccess[]
}

/**
 * The first that exists: `BATON_CONTEXT`, the node of this folder, the context in the user's home, the nodes of this host.
 * @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID for a file that the user has chosen
 */
export function commandContext(environment: NodeJS.ProcessEnv = process.env, onHost = ownNodes()): CommandContext {
  const here = onHost.filter(({ file }) => file === resolve('baton.toml')).slice(0, 1)
  const files = here.length > 0 && !environment.BATON_CONTEXT ? [] : contextFiles(environment)
  const chosen = readContextFiles(files)
  const kept = new Map(onHost.map((node) => [node, contextOf(node)]))
  const ofHost = onHost.flatMap((node) => accessTo(node, kept.get(node)))
  if (chosen !== null) {
    const { authorityUrl, ca, clusters } = chosen
    const urls = [...new Set(clusters.flatMap(({ urls }) => urls))]
    return {
      isOfHost: false,
      urls,
      authorityUrl,
      genesisFile: files[0],
      ca,
      clusters,
      access: [...clusters, ...ofHost],
    }
  }
  // With nodes of several networks, a command must not guess which one is meant.
  const own = here.length > 0 ? here : new Set(onHost.map(({ network }) => network)).size === 1 ? onHost : []
  const clusters = own.flatMap((node) => kept.get(node)?.clusters ?? [])
  return {
    isOfHost: true,
    urls: [...new Set([...own.map(({ url }) => url), ...clusters.flatMap(({ urls }) => urls)])],
    authorityUrl: own[0]?.authorityUrl ?? undefined,
    genesisFile: own[0]?.genesisFile,
    ca: undefined,
    clusters,
    access: ofHost,
  }
}

/** A user who may not read the data folder goes on without its token. */
function contextOf({ dataFolder }: OwnNode): Context | undefined {
  return (
    orUndefined(() => readContextFiles([join(dataFolder, NODE_CONTEXT_FILE)].filter((file) => existsSync(file)))!) ??
    undefined
  )
}

/** The node is asked on loopback, for which its certificate may have no name. So the certificate in its own file is trusted as it is. */
function accessTo({ cluster, url, tlsFile }: OwnNode, kept: Context | undefined): readonly ClusterAccess[] {
  const { urls = [], ownerKeys = [], apiToken } = kept?.clusters[0] ?? {}
  if (tlsFile === null && apiToken === undefined) return []
  const fingerprint = orUndefined(() => new X509Certificate(readText(tlsFile!)).fingerprint256)
  return [{ cluster, urls: [tlsFile === null ? `http://${url}` : url, ...urls], ownerKeys, apiToken, fingerprint }]
}

function orUndefined<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

/** MJ1: a control plane gets no operator token of such a cluster unless the user names it, because it could use the token at the nodes. */
export function isOwnArbiter(cluster: string, { genesisFile, clusters }: CommandContext = commandContext()): boolean {
  if (clusters.some((one) => one.cluster === cluster && one.isOwnArbiter)) return true
  const read = genesisFile === undefined ? null : readGenesis(genesisFile)
  return read?.ok === true && read.value.clusters.some((one) => one.cluster === cluster && one.arbiter !== undefined)
}
