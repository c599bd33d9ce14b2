/** API33: all that the client needs of its platform to send a request. Limits of time and bytes, retries and probes lie above it, and are the same everywhere. */

/** PEM texts. */
export interface ClientTls {
  /** Authority of the nodes' certificates. Default: the authorities that Node knows. */
  readonly ca?: string
  /** What the client shows to nodes that ask for a certificate. */
  readonly certificate?: string
  readonly key?: string
}

/** The nodes of one cluster, as a context has them. */
export interface ClusterAccess {
  readonly cluster: string
  readonly urls: readonly string[]
  /** ID12: a node is trusted if one of these keys has certified it. `until` is the end of a replaced key, in ms since 1970. */
  readonly ownerKeys: readonly { readonly key: string; readonly until?: number | undefined }[]
  /** For the API of these nodes. */
  readonly apiToken?: string | undefined
  /** SHA-256 of a TLS certificate that is trusted as it is. */
  readonly fingerprint?: string | undefined
}

/** Which nodes may answer at an address without a certificate authority. */
export interface NodeTrust {
  readonly clusters: readonly ClusterAccess[]
  /** No cluster lists the address. It gets the token of the cluster whose node proves to answer there. */
  readonly isTokenByProof?: boolean
}

export const CONNECT_MS = 2_000

export interface Transport {
  /** If its platform has less memory than the longest answer needs. */
  readonly answerBytesMax?: number
  /** If the platform limits the requests to all nodes together. */
  readonly connectionsInAll?: number
  /** Where clients that live for one request keep whether a node is silent. */
  memoryOf?(url: string): { silentAt: number | null; probedAt: number }
  /** If the platform lets few streams stay open: null when this one may not, or else what gives its place back. */
  keepStream?(url: string): Promise<(() => void) | null>
  /** For each request. */
  readonly headers: Readonly<Record<string, string>>
  readonly takesCertificates: boolean
  /** @param options `count`: the most connections, or 0 for any number */
  connect(
    origin: string,
    options: {
      readonly count: number
      readonly tls: ClientTls
      readonly mayUseProxy?: boolean
      readonly nodes?: NodeTrust | undefined
    },
  ): Connections
}

export interface Connections {
  /** An error has the code of a failed connection only if the request has certainly not left this host. */
  request(request: {
    readonly origin: string
    readonly method: 'GET' | 'POST'
    readonly path: string
    readonly headers: Readonly<Record<string, string>>
    readonly body?: Uint8Array
    /** Also ends the body of the answer. */
    readonly signal: AbortSignal
  }): Promise<{
    readonly statusCode: number
    readonly headers: Readonly<Record<string, string | string[] | undefined>>
    readonly body: AsyncIterable<Uint8Array>
  }>
  /** Ends all requests. */
  close(): Promise<void>
}
