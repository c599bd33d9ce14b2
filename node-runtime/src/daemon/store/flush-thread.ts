/** The thread that flushes the segments of a node, one at a time. */
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { inspect } from 'node:util'
import { type MessagePort, workerData } from 'node:worker_threads'
import { BatonError } from '@baton/shared/base/errors'
import { storageError } from '../../platform/files/storage-error.ts'
import { type FlushSettings, flushSegment } from './flush.ts'
import { openForFlushes } from './open-database.ts'
import type { Salt } from './redo-file.ts'
import { DATABASE_FILE } from './schema.ts'

export interface FlushThreadData {
  readonly settings: FlushSettings
  readonly cacheKiB: number | undefined
  readonly port: MessagePort
  /** Counts the answers, for a main thread that waits without its event loop. */
  readonly answers: Int32Array
}

export type FlushRequest = Salt | 'close'
/** Null: done. A text describes an error that has no code. */
export type FlushAnswer = null | ReturnType<BatonError['toJSON']> | string

if (workerData !== null) runFlushThread(workerData as FlushThreadData)

function runFlushThread({ settings, cacheKiB, port, answers }: FlushThreadData): void {
  const { folder } = settings
  let database: DatabaseSync | undefined
  function carryOut(request: FlushRequest): FlushAnswer {
    try {
      if (request === 'close') database?.close()
      else {
        database ??= openForFlushes(join(folder, DATABASE_FILE), cacheKiB)
        flushSegment(database, settings, request)
      }
      return null
    } catch (cause) {
      const error = storageError(cause, folder, 'write the tables')
      return error instanceof BatonError ? error.toJSON() : inspect(error)
    }
  }
  port.on('message', (request: FlushRequest) => {
    port.postMessage(carryOut(request))
    Atomics.add(answers, 0, 1)
    Atomics.notify(answers, 0)
  })
}
