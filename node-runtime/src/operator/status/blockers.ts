/** What the host of a silent node shows about why the node does not start. */

import { spawnSync } from 'node:child_process'
import { readdirSync, readlinkSync, realpathSync, type Stats, statfsSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Blocker } from '@baton/shared/insight/overview'
import { act, decide } from '@baton/shared/insight/steps'
import { lastFailedStart } from '../../daemon/host/last-ends.ts'
import { portHolder } from '../../daemon/host/port-holder.ts'
import { loadConfig } from '../../daemon/load-config.ts'
import { readStopReason } from '../../daemon/membership/twins/stop-reason.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { isRebuilt } from '../../daemon/store/set-aside.ts'
import { LOCK_FILE } from '../../platform/files/folder-lock.ts'
import { openFilesOf, processIds } from '../../platform/program/process-of.ts'
import { parseAddress } from '../../platform/sockets/address.ts'
import { oneLine } from '../../platform/text/inert.ts'
import type { OwnNode } from '../../setup/config/own-node.ts'
import type { LocatedProblem } from '../../setup/config/problems.ts'
import { laterCertificateFile, peekFile } from '../../setup/identity/identity-files.ts'

/** With less, SQLite may be unable to open its journal. */
const START_BYTES = 4_000_000

/** For a node without a process. */
export function blockersOf(own: OwnNode, now: number): readonly Blocker[] {
  const checks = [closedFile, wrongSetting, takenPort, fullDisk, expiredCertificate, ownStop]
  const found = checks.flatMap((check) => attempt(() => check(own, now)) ?? [])
  return found.length > 0 ? found : [attempt(() => failedStart(own)) ?? []].flat()
}

/** Not once the database, the configuration or the identity has changed: the remedy could then undo a repair. */
function failedStart({ dataFolder, file, keyFile, certificateFile }: OwnNode): Blocker | null {
  const failed = lastFailedStart(dataFolder)
  if (failed === undefined) return null
  const isChanged = (path: string) => (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0) > failed.at + 1
  const files = [file, keyFile, certificateFile, join(dataFolder, DATABASE_FILE)].filter(
    (path) => path !== dirname(file),
  )
  if (files.some(isChanged) || isRebuilt(dataFolder, { time: failed.at })) return null
  const { at, code, what, remedy } = failed
  return { why: oneLine(`its start at ${isoDate(at)} failed with ${code}: ${what}. To fix it: ${remedy}`) }
}

/** Only the user of the node may be allowed to read its folder. */
function attempt<T>(check: () => T): T | null {
  try {
    return check()
  } catch {
    return null
  }
}

/** False also if this user may not see it. */
export function hasProcess({ dataFolder }: OwnNode): boolean {
  const lock = attempt(() => realpathSync(join(dataFolder, LOCK_FILE)))
  const holdsLock = (pid: number) => openFilesOf(pid).some((link) => attempt(() => readlinkSync(link)) === lock)
  return lock !== null && attempt(() => processIds().some(holdsLock)) === true
}

/** The node runs as the owner of its folders. If one of them belongs to root, the other one counts. */
function userOf({ file, dataFolder }: OwnNode): Stats {
  const folders = [dataFolder, dirname(file)].flatMap((path) => attempt(() => statSync(path)) ?? [])
  return folders.find(({ uid }) => uid !== 0) ?? folders[0]!
}

/** Another user is refused files that the node can read, and does not see its process. */
function seesAsNode(own: OwnNode): boolean {
  return [0, userOf(own).uid].includes(process.geteuid?.() ?? 0)
}

function closedFile(own: OwnNode): Blocker | null {
  const { uid } = userOf(own)
  if (uid === 0) return null
  const names = attempt(() => readdirSync(own.dataFolder)) ?? []
  const inData = names.filter((name) => /\.(db|lock|json|jsonl|jws|pem)\b|^(applications|node\.reserve)$/.test(name))
  const read = [own.file, own.genesisFile, own.keyFile, own.certificateFile]
  const closed = [own.dataFolder, ...inData.map((name) => join(own.dataFolder, name)), ...read].filter((path) =>
    isClosed(own, path, path === own.dataFolder || /\.(db|lock|reserve)\b/.test(basename(path))),
  )
  if (closed.length === 0) return null
  const why = `user ${uid}, who owns the node's folder, may not use ${closed.join(', ')}`
  // One copy by root often has several files of the data folder.
  const what = closed.every((path) => path.startsWith(own.dataFolder)) ? own.dataFolder : closed.join(', ')
  return { why, step: act('fix-files', [own.node], what) }
}

/** The mode bits only raise a suspicion: another group of the user, or an ACL, may open the file. So the user tries it, where that is possible. */
function isClosed(own: OwnNode, path: string, writes: boolean): boolean {
  const { uid, gid } = userOf(own)
  const file = statSync(path, { throwIfNoEntry: false })
  const needs = writes ? 0o6 : 0o4
  if (file === undefined || ((file.mode >> (file.uid === uid ? 6 : file.gid === gid ? 3 : 0)) & needs) === needs)
    return false
  const groups = spawnSync('id', ['-G', String(uid)], { encoding: 'utf8' }).stdout?.split(/\s/) ?? []
  const isMember = groups.includes(String(file.gid))
  const isOpenToGroup = isMember && file.uid !== uid && ((file.mode >> 3) & needs) === needs
  if (!seesAsNode(own)) return !isOpenToGroup
  // A child with another user has only the group that it is given.
  const user = process.geteuid?.() === 0 ? { uid, gid: isMember ? file.gid : gid } : {}
  const trial = `test -r "$0"${writes ? ' && test -w "$0"' : ''}`
  const { status } = spawnSync('/bin/sh', ['-c', trial, path], { ...user, stdio: 'ignore' })
  return status === null ? !isOpenToGroup : status !== 0
}

function wrongSetting(own: OwnNode): Blocker | null {
  if (!seesAsNode(own) || attempt(() => closedFile(own)) !== null) return null
  const loaded = loadConfig(own.file, 'there', 'to-come')
  if (loaded.ok) return null
  const problems = (loaded.error.details.problems ?? []) as readonly LocatedProblem[]
  const places = problems.flatMap(({ key, line }) => key || (line === null ? [] : `line ${line}`))
  return { why: loaded.error.message.replace(/\s+/g, ' '), step: act('fix-setting', [own.node], places.join(', ')) }
}

function takenPort(own: OwnNode): Blocker | null {
  const taken = own.listens
    .flatMap((text) => parseAddress(text) ?? [])
    .flatMap((address) => {
      const holder = portHolder(address)
      return holder === null ? [] : `port ${address.port} is in use by ${holder}`
    })
  if (taken.length === 0 || !seesAsNode(own)) return null
  return { why: `${taken.join(', ')}: stop it or change [listen]`, step: act('fix-setting', [own.node], '[listen]') }
}

function fullDisk({ node, dataFolder }: OwnNode): Blocker | null {
  const { bavail, bsize } = statfsSync(dataFolder)
  const free = bavail * bsize
  if (free >= START_BYTES) return null
  return {
    why: `the disk of ${dataFolder} has only ${Math.floor(free / 1e6)} MB free`,
    step: act('free-space', [node], dataFolder),
  }
}

function expiredCertificate({ node, certificateFile, dataFolder }: OwnNode, now: number): Blocker | null {
  const certificate = peekFile(laterCertificateFile(certificateFile, dataFolder))
  if (certificate === null || certificate.expiresAt > now) return null
  const why = `its certificate expired at ${isoDate(certificate.expiresAt)}: have the owner sign a new one (baton node certify), and install it (baton key install)`
  return { why, step: decide('network/keys.md#renew-a-certificate', [node]) }
}

function ownStop({ dataFolder }: OwnNode): Blocker | null {
  const stopped = readStopReason(dataFolder)
  return stopped && { why: `it has stopped itself: ${stopped.code}: ${stopped.why}`, step: act('fence', []) }
}
