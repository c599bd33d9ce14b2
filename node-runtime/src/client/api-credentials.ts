/** What the commands show to the API of a node, and how they check its certificate: files that environment variables name. */
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../platform/files/file-error.ts'
import { readText } from '../platform/text/read-text.ts'
import type { BatonClientOptions } from './baton-client.ts'

/** @throws BatonError CONFIG_UNREADABLE */
export function apiCredentials(
  environment: NodeJS.ProcessEnv = process.env,
): Pick<BatonClientOptions, 'token' | 'tls'> {
  const read = <Key extends string>(key: Key, variable: string): { readonly [One in Key]?: string } => {
    const file = environment[variable] ?? ''
    return file === '' ? {} : ({ [key]: textOf(file, variable) } as { readonly [One in Key]: string })
  }
  const tls = {
    ...read('ca', 'BATON_API_CA'),
    ...read('certificate', 'BATON_API_CERTIFICATE'),
    ...read('key', 'BATON_API_KEY'),
  }
  return { ...read('token', 'BATON_API_TOKEN_FILE'), ...(Object.keys(tls).length === 0 ? {} : { tls }) }
}

function textOf(file: string, variable: string): string {
  try {
    return readText(file).trim()
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `${variable}=${file} cannot be read: ${reasonOf(error)}`, {
      cause: error,
    })
  }
}
