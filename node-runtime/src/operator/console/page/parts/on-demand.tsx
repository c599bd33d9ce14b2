/** A page that is fetched when it is first shown, so that the first load stays small. */
import type { Overview } from '@baton/shared/insight/overview'
import type { FunctionComponent } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Awaited } from './elements.tsx'

type Page = FunctionComponent<{ seen: Overview }>

export function onDemand(load: () => Promise<{ readonly Page: Page }>): Page {
  return ({ seen }) => {
    const [fetched, setFetched] = useState<{ readonly Page: Page } | Error | null>(null)
    useEffect(() => void load().then(setFetched, setFetched), [])
    if (fetched instanceof Error) throw fetched
    return fetched ? <fetched.Page seen={seen} /> : <Awaited />
  }
}
