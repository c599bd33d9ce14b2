/** Parses the PKCS#11 URI (RFC 7512) by which `engine.key` names a key in an HSM. */

/** A private key in a token of an HSM. */
export interface HsmObject {
  /** The path of the vendor's PKCS#11 library. */
  readonly module: string
  /** The label of the token. */
  readonly token: string
  /** The label of the key. */
  readonly object: string
  readonly pinFile: string
  /** They choose among tokens, and among keys, with one label. `id` is as in the URI, because it is binary. */
  readonly serial?: string
  readonly model?: string
  readonly id?: string
}

const SCHEME = 'pkcs11:'
const FORM = `${SCHEME}token=LABEL;object=LABEL?module-path=LIBRARY&pin-source=FILE`
const NAMES = ['token', 'object', 'module-path', 'pin-source', 'serial', 'model', 'id'] as const

export function isKeyUri(text: string): boolean {
  return text.startsWith(SCHEME)
}

/** Returns the object, or what is wrong with the URI. That text quotes no value, because one may be a PIN. */
export function parseKeyUri(uri: string): HsmObject | string {
  const values = new Map<string, string>()
  for (const part of uri.slice(SCHEME.length).split(/[;?&]/)) {
    const [, name = '', value = ''] = /^([\w-]+)=(.+)$/.exec(part) ?? []
    if (name === 'pin-value') return 'must not contain the PIN: put it into a file, and name that as pin-source'
    if (part === 'type=private') continue
    if (!NAMES.some((known) => known === name) || values.has(name)) return `must have the form ${FORM}`
    try {
      values.set(name, name === 'id' && /^(%[\da-f]{2}|[^%])+$/i.test(value) ? value : decodeURIComponent(value))
    } catch {
      return `has a wrong escape in ${name}: write a percent sign as %25`
    }
  }
  const [token, object, module, pin, serial, model, id] = NAMES.map((name) => values.get(name))
  if (!token || !object || !module || !pin) return `must have the form ${FORM}`
  if (!module.startsWith('/')) return 'must have an absolute module-path'
  return {
    module,
    token,
    object,
    pinFile: pin.replace(/^file:(?:\/\/)?/, ''),
    ...(serial && { serial }),
    ...(model && { model }),
    ...(id && { id }),
  }
}

export function formatKeyUri({ module, token, object, pinFile, serial, model, id }: HsmObject): string {
  const escaped = (text: string) => encodeURIComponent(text).replaceAll('%2F', '/')
  const more = [serial && `;serial=${escaped(serial)}`, model && `;model=${escaped(model)}`, id && `;id=${id}`].join('')
  return `${SCHEME}token=${escaped(token)};object=${escaped(object)}${more}?module-path=${escaped(module)}&pin-source=${escaped(pinFile)}`
}
