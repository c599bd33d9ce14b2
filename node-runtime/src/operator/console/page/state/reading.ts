/** Answers that a component shows. */
import { PROOF_VERSION } from '@baton/shared/core/chain/proofs/state-proof'
import { useEffect, useRef, useState } from 'preact/hooks'
import { overview } from './live.ts'
import { type Answer, ask } from './session.ts'

/**
 * Empty until the first answer. Asks again when `version` changes, and after a refusal with each new overview.
 * @param cluster whose operator token it needs
 */
export function useReading<Value>(path: string, version: unknown = null, cluster?: string): Partial<Answer<Value>> {
  const [read, setRead] = useState<{ path: string; version: unknown; at: unknown; answer: Answer<Value> } | null>(null)
  const asking = useRef<string | null>(null)
  const at = overview.value?.at
  useEffect(() => {
    const isFresh = read?.path === path && read.version === version && (!read.answer.refusal || read.at === at)
    if (isFresh || asking.current === path) return
    asking.current = path
    void ask<Value>(path, { cluster }).then((answer) => {
      if (asking.current !== path) return
      asking.current = null
      setRead({ path, version, at, answer })
    })
  })
  return read?.path === path ? read.answer : {}
}

export function queryOf(path: string): string {
  return `query?${new URLSearchParams({ path, proofVersion: String(PROOF_VERSION) })}`
}
