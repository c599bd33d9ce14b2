/** Tables of a cluster's authority. The database itself refuses to delete rows with an epoch (RG8). */
import { EVENT_TABLE } from '../../adapters/event-log.ts'
import { META_TABLE } from '../../adapters/meta.ts'
import type { Migration } from '../../adapters/migrations.ts'
import { NOTICE_TABLE } from '../notice-store.ts'
import { MIRROR_TABLE } from './arbiter-nodes/mirror.ts'
import { ALERT_TABLE } from './operators/alert-post.ts'
import { ATTEMPT_TABLE } from './sessions/attempts.ts'
import { TOKEN_TABLE } from './sessions/enrolment.ts'

const final = (table: string): readonly string[] => [
  `CREATE TRIGGER ${table}_stay BEFORE DELETE ON ${table} BEGIN SELECT RAISE(ABORT, 'RG8: never deleted'); END`,
  `CREATE TRIGGER ${table}_are_final BEFORE UPDATE ON ${table} BEGIN SELECT RAISE(ABORT, 'RG8: never changed'); END`,
]

export const AUTHORITY_MIGRATIONS: readonly Migration[] = [
  {
    name: 'registry',
    statements: [
      META_TABLE,
      ...EVENT_TABLE,
      // One row: the registry without its nodes. `founded` is null before epoch 1.
      `CREATE TABLE cluster (
        only INTEGER PRIMARY KEY CHECK (only = 1), generation INTEGER NOT NULL, version INTEGER NOT NULL,
        registered TEXT NOT NULL, founded TEXT
      )`,
      `CREATE TRIGGER cluster_stays BEFORE DELETE ON cluster BEGIN SELECT RAISE(ABORT, 'RG8: never deleted'); END`,
      'CREATE TABLE members (node TEXT PRIMARY KEY, member TEXT NOT NULL) WITHOUT ROWID',
      `CREATE TABLE grants (
        generation INTEGER NOT NULL, epoch INTEGER NOT NULL, node TEXT NOT NULL, record TEXT NOT NULL,
        PRIMARY KEY (generation, epoch)
      ) WITHOUT ROWID`,
      ...final('grants'),
      `CREATE TABLE reshapes (
        generation INTEGER NOT NULL, epoch INTEGER NOT NULL, version INTEGER NOT NULL, statement TEXT NOT NULL,
        PRIMARY KEY (generation, epoch, version)
      ) WITHOUT ROWID`,
      ...final('reshapes'),
      `CREATE TABLE acknowledged (
        node TEXT PRIMARY KEY, generation INTEGER NOT NULL, epoch INTEGER NOT NULL, durable_index INTEGER NOT NULL
      ) WITHOUT ROWID`,
      `CREATE TABLE confirmed (
        node TEXT PRIMARY KEY, generation INTEGER NOT NULL, epoch INTEGER NOT NULL, at INTEGER NOT NULL
      ) WITHOUT ROWID`,
    ],
  },
  // The place of a migration is its number, so one without statements stays.
  { name: 'recovery, orders and restore', statements: [] },
  { name: 'operators', statements: [ALERT_TABLE] },
  { name: 'identity', statements: [...TOKEN_TABLE, ATTEMPT_TABLE, ...NOTICE_TABLE] },
  { name: 'mirror', statements: [MIRROR_TABLE] },
  { name: 'open logs', statements: ['ALTER TABLE acknowledged ADD COLUMN is_open INTEGER NOT NULL DEFAULT 1'] },
]
