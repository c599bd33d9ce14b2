/** The objects of an own control plane. */

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { readSecret } from '../../setup/identity/key-file.ts'
import { LIVE_PATH } from '../control-plane/entrance.ts'
import { readControlPlane } from '../control-plane/folder.ts'
import { CHANGES_FILE, GENESIS_FILE, SITE_FILE } from '../control-plane/worker-modules.ts'
import { OF_NODES } from './labels.ts'
import { bytesIn } from './node-files.ts'
import { CONFIG_FOLDER, type Manifest, type Placement, service, VOLUME_FOLDER, workloadManifests } from './workload.ts'

export const CONTROL_PLANE = { name: 'baton-control-plane', port: 8787 } as const

export interface ControlPlaneSource {
  readonly folder: string
  readonly image: string
  readonly keyFile: string
  /** Null: plain HTTP, for an Ingress in front. */
  readonly tls: { readonly certificate: string; readonly key: string } | null
  readonly clientAddressHeader: string | null
}

/** @throws BatonError BAD_REQUEST, GENESIS_INVALID, IDENTITY_INVALID, CONFIG_UNREADABLE */
export function controlPlaneManifests(source: ControlPlaneSource, placement: Placement): readonly Manifest[] {
  const { folder, image, keyFile, tls, clientAddressHeader } = source
  const { genesis, authorityChanges, site } = readControlPlane(folder)
  const { name, port } = CONTROL_PLANE
  const data = join(folder, 'data')
  if (existsSync(data) && readdirSync(data).length > 0) {
    throw new BatonError(
      'BAD_REQUEST',
      `the control plane has its registries in ${data}, and its pod would start without them`,
      {
        remedy: `stop it, copy that folder into the volume of the claim data-${name}-0, and move it out of ${folder}: see docs/network/kubernetes.md`,
      },
    )
  }
  const labels = { 'app.kubernetes.io/name': name }
  const secretFiles = {
    'authority-key': Buffer.from(readSecret(keyFile)),
    ...(tls !== null && { certificate: bytesIn(tls.certificate), 'certificate-key': Buffer.from(readSecret(tls.key)) }),
  }
  const args = [
    ...['control-plane', 'run', CONFIG_FOLDER, `--data=${VOLUME_FOLDER}/data`, `--listen=0.0.0.0:${port}`],
    // Each secret has the name of its option.
    ...Object.keys(secretFiles).map((option) => `--${option}=${CONFIG_FOLDER}/${option}`),
    ...(clientAddressHeader === null ? [] : [`--client-address-header=${clientAddressHeader}`]),
  ]
  const healthy = {
    httpGet: { path: LIVE_PATH, port: 'http', scheme: tls === null ? 'HTTP' : 'HTTPS' },
    timeoutSeconds: 5,
  }
  const workload = {
    ...{ name, labels, image, args, secretFiles },
    site: site === undefined || site === 'outside' ? null : site,
    ports: { http: port },
    publicFiles: {
      [GENESIS_FILE]: genesis,
      [CHANGES_FILE]: authorityChanges,
      ...(site !== undefined && { [SITE_FILE]: site }),
    },
    ...{ storage: '10Gi', memory: '1Gi', cpu: '250m', stopSeconds: 30 },
    checks: {
      startupProbe: { ...healthy, periodSeconds: 2, failureThreshold: 150 },
      livenessProbe: { ...healthy, periodSeconds: 10, failureThreshold: 12 },
    },
    // Otherwise one drain could take a master together with the arbiter that must replace it.
    apartFrom: OF_NODES,
    update: 'RollingUpdate',
  } as const
  // There is only this pod, so a failed probe must not hide it from the nodes.
  const reached = service(
    { name, namespace: placement.namespace, labels },
    labels,
    { http: port },
    { publishNotReadyAddresses: true },
  )
  return [...workloadManifests(workload, placement), reached]
}
