/** The form of shared/formats/proof-vectors.json, which shared/formats/proofs.md describes. */
import { readFileSync } from 'node:fs'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'

export const VECTOR_FILE = new URL('../../../shared/formats/proof-vectors.json', import.meta.url)
/** Longer than a hash. */
const SHARED_CHARACTERS = 100

export interface Vector {
  readonly name: string
  readonly network: string
  readonly notices: readonly string[]
  readonly ask: { header: number } | { query: string } | { transaction: string } | { block: number }
  /** By path. */
  readonly answers: Readonly<Record<string, unknown>>
  /** Null: a reader must refuse it. */
  readonly proves: object | null
}

export interface Vectors {
  readonly signatures: readonly { name: string; key: string; message: string; signature: string; valid: boolean }[]
  readonly networks: Readonly<Record<string, { readonly hash: string; readonly genesis: Genesis }>>
  readonly cases: readonly Vector[]
}

/** One line for each vector, and each long text once. */
export function writeVectors({ signatures, networks, cases }: Vectors): string {
  const texts = new Map<string, number>()
  const shared = (_: string, value: unknown) => {
    if (typeof value !== 'string' || value.length < SHARED_CHARACTERS || value.includes(' ')) return value
    if (!texts.has(value)) texts.set(value, texts.size)
    return `@${texts.get(value)}`
  }
  const lines = (all: readonly unknown[], replacer?: typeof shared) =>
    `[\n${all.map((one) => JSON.stringify(one, replacer)).join(',\n')}\n]`
  const parts = [
    `"signatures": ${lines(signatures)}`,
    `"networks": ${JSON.stringify(networks)}`,
    `"cases": ${lines(cases, shared)}`,
    `"texts": ${lines([...texts.keys()])}`,
  ]
  return `{\n${parts.join(',\n')}\n}\n`
}

export function readVectors(): Vectors {
  const text = readFileSync(VECTOR_FILE, 'utf8')
  const { texts } = JSON.parse(text) as { readonly texts: readonly string[] }
  return JSON.parse(text, (_, value) =>
    typeof value === 'string' && value[0] === '@' ? texts[Number(value.slice(1))] : value,
  )
}
