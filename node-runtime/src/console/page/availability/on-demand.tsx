/** The page with the plots is fetched when it is first shown, so that the first load stays small. */
import type { Overview } from '@baton/shared/insight/overview'
import { useEffect, useState } from 'preact/hooks'
import { Awaited } from '../parts/elements.tsx'

export function Availability({ seen }: { seen: Overview }) {
  const [fetched, setFetched] = useState<typeof import('./availability.tsx') | Error | null>(null)
  useEffect(() => void import('./availability.tsx').then(setFetched, setFetched), [])
  if (fetched instanceof Error) throw fetched
  return fetched ? <fetched.Plots at={seen.at} /> : <Awaited />
}
