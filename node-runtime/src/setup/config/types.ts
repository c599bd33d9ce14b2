import type { resolveConfig } from './resolve.ts'

/** The configuration of one node, fully resolved: every path absolute, every default filled in. `schema.ts` explains the keys. */
export interface NodeConfig extends ReturnType<typeof resolveConfig> {}

export type ApiConfig = NodeConfig['api']
export type LinksConfig = NodeConfig['links']
export type LogLevel = NodeConfig['log']['level']
export type PeerConfig = NodeConfig['peers'][number]
