/** What the system has reported beneath an error: a missing file, a refused connection, a time limit. */
import { lacksSpace } from '../files/storage-error.ts'

export interface Explanation {
  readonly why: string
  readonly remedy: string
}

const NO_PATH = { why: 'the file, or a folder on its path, does not exist', remedy: 'check the path' }
const NO_RIGHT = { why: 'this user lacks the permission', remedy: 'change the permissions, or act as another user' }
const NO_SPACE = { why: 'the disk, or the quota of this user, is full', remedy: 'free space, or choose another disk' }
const NO_FILES = { why: 'too many files are open', remedy: 'raise the limit that `ulimit -n` shows' }
const NO_NAME = { why: 'the name of the host cannot be resolved', remedy: 'check the name, and the name service' }
const NO_ROUTE = {
  why: 'no route leads to the host',
  remedy: 'check the address, the network of this host, and the firewalls',
}
const CLOSED = {
  why: 'the other side closed the connection before it had answered',
  remedy: 'try again; if this repeats, check that the address is right, also in http:// or https://',
}
const LATE = {
  why: 'no answer arrived in time',
  remedy: 'check that the process runs, that the address is right, and that no firewall blocks the connection',
}
const NO_TLS = {
  why: 'the other side has answered, but no TLS connection could be agreed with it',
  remedy: 'check http:// or https:// in the address, and the certificate of the other side',
}

/** By the code of the error, or else by its name. */
const CAUSES: ReadonlyMap<unknown, Explanation> = new Map(
  Object.entries({
    ENOENT: NO_PATH,
    ENOTDIR: { why: 'the path needs a folder where there is a file', remedy: 'check the path' },
    EISDIR: { why: 'the path names a folder, and a file is needed', remedy: 'name a file' },
    EEXIST: { why: 'something else already has that path', remedy: 'choose another path' },
    ENAMETOOLONG: { why: 'the path is too long for the file system', remedy: 'choose a shorter path' },
    ELOOP: { why: 'the symbolic links on the path form a circle', remedy: 'check the path' },
    EACCES: NO_RIGHT,
    EPERM: NO_RIGHT,
    EROFS: { why: 'the file system is read-only', remedy: 'choose another folder, or mount it for writing' },
    EMFILE: NO_FILES,
    ENFILE: NO_FILES,
    EIO: { why: 'the disk has reported an error', remedy: 'check the disk (`dmesg`); if this repeats, replace it' },
    ECONNREFUSED: {
      why: 'the connection was refused: nothing listens on that port, or a firewall rejects it',
      remedy: 'check that the process runs, and that the address and the port are right',
    },
    ENOTFOUND: NO_NAME,
    EAI_AGAIN: NO_NAME,
    EHOSTUNREACH: NO_ROUTE,
    ENETUNREACH: NO_ROUTE,
    ECONNRESET: CLOSED,
    UND_ERR_SOCKET: CLOSED,
    EPROTO: NO_TLS,
    ETIMEDOUT: LATE,
    TimeoutError: LATE,
    UND_ERR_CONNECT_TIMEOUT: LATE,
    UND_ERR_HEADERS_TIMEOUT: LATE,
    UND_ERR_BODY_TIMEOUT: LATE,
  }),
)
/** OpenSSL has too many codes to list. */
const OF_TLS = /^ERR_(SSL|TLS)_|(^|_)CERT(_|$)|^UNABLE_TO_VERIFY_/
const DEPTH_MAX = 8

/** The first known cause in `error` and the errors that it wraps; null if there is none. */
export function systemCause(error: unknown): Explanation | null {
  for (let depth = 0; depth < DEPTH_MAX && error instanceof Error; depth += 1, error = error.cause) {
    if (lacksSpace(error)) return NO_SPACE
    const { code, name } = error as NodeJS.ErrnoException
    const known = CAUSES.get(code) ?? CAUSES.get(name) ?? (OF_TLS.test(code ?? '') ? NO_TLS : undefined)
    if (known !== undefined) return known
  }
  return null
}
