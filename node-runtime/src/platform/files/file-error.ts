import { messageOf } from '@baton/shared/base/errors'

/** The short reason of a failed file operation: `no such file`, `permission denied`, or the message itself. */
export function reasonOf(error: unknown): string {
  const code = (error as NodeJS.ErrnoException | undefined)?.code
  if (code === 'ENOENT') return 'no such file'
  if (code === 'EACCES' || code === 'EPERM') return 'permission denied'
  if (code === 'EISDIR') return 'it is a folder'
  if (code === 'EROFS') return 'the file system is read-only'
  return messageOf(error)
}
