/** Puts the storage of an authority back, and plays the nodes that restore it. */

import { abortAllDurableObjects, evictDurableObject, runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { expect } from 'vitest'
import { NETWORK } from './network.ts'
import { stopClock } from './stopped-clock.ts'
import type { TestNode } from './test-node.ts'

export const authorityOf = (cluster: ClusterId) => env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
const directory = () => env.NETWORK_DIRECTORY.getByName(NETWORK)

type Rows = Record<string, Record<string, SqlStorageValue>[]>
const TABLES = ['cluster', 'members', 'grants', 'reshapes', 'acknowledged', 'confirmed', 'meta', 'events', 'token_uses']

/** Everything that the object has on disk. */
export function copyOf(cluster: ClusterId): Promise<Rows> {
  return runInDurableObject(authorityOf(cluster), (_object, { storage: { sql } }) =>
    Object.fromEntries(TABLES.map((table) => [table, sql.exec(`SELECT * FROM ${table}`).toArray()])),
  )
}

/** Acts like a restore to an earlier point in time: the old rows replace everything written since, and the process is new. */
export async function putBack(cluster: ClusterId, copy: Rows): Promise<void> {
  await runInDurableObject(authorityOf(cluster), (_object, { storage: { sql } }) => {
    const triggers = sql.exec("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'").toArray()
    for (const { name } of triggers) sql.exec(`DROP TRIGGER ${name}`)
    for (const table of TABLES) {
      sql.exec(`DELETE FROM ${table}`)
      for (const row of copy[table] ?? []) {
        const columns = Object.keys(row)
        const values = columns.map((column) => row[column]!)
        sql.exec(`INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => '?')})`, ...values)
      }
    }
    for (const { sql: text } of triggers) sql.exec(String(text))
  })
  await abortAllDurableObjects()
}

/** Removes this cluster from the directory. */
export async function forgetInDirectory(cluster: ClusterId): Promise<void> {
  await runInDurableObject(directory(), (_object, state) => {
    state.storage.sql.exec('DELETE FROM masters WHERE cluster = ?', cluster)
  })
  await evictDurableObject(directory())
}

/** Empties the registry. Each node has stored this view. */
export async function emptied(view: RegistryView) {
  stopClock()
  await putBack(view.cluster, {})
  await forgetInDirectory(view.cluster)
  return showing(view)
}

export function showing(view: RegistryView) {
  const nodes = view.members.map(({ node }) => node)
  const show = (node: TestNode, promised: Jws | null) => {
    node.state = view
    node.show({ memory: { promised, nodes, recovered: null, view, isStored: true } })
    return node.report()
  }
  const enter = async (node: TestNode, notices: readonly Jws[] = []) => {
    expect(await node.connect({ hasGrant: true })).toMatchObject({ state: null })
    if (notices.length > 0) node.send({ t: 'notices', notices })
    return show(node, null)
  }
  const promise = async (node: TestNode) =>
    show(node, (await node.take('wantShown', ({ offer }) => offer !== null)).offer)
  return { show, enter, promise }
}

/** The nodes answer a frozen registry with this view, and then promise its offer. */
export async function restoreBy(view: RegistryView, ...nodes: TestNode[]): Promise<RegistryView> {
  const { show, promise } = showing(view)
  for (const node of nodes) await show(node, null)
  for (const node of nodes) await promise(node)
  return nodes[0]!.seeState(({ generation, frozen }) => generation > view.generation && frozen === null)
}
