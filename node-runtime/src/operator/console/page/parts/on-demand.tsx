/** A page that is fetched when it is first shown, so that the first load stays small. */
import type { Overview } from '@baton/shared/insight/overview'
import type { FunctionComponent } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { place } from '../state/session.ts'
import { t } from '../text/language.ts'
import { Awaited } from './elements.tsx'

type Page = FunctionComponent<{ seen: Overview }>

export function onDemand(load: () => Promise<{ readonly Page: Page }>): Page {
  return ({ seen }) => {
    const [fetched, setFetched] = useState<{ readonly Page: Page } | Error | null>(null)
    useEffect(() => void load().then(setFetched, setFetched), [fetched instanceof Error && seen])
    if (fetched instanceof Error) return <Awaited refusal={{ error: 'UNREACHABLE', message: t().noAnswer[place] }} />
    return fetched ? <fetched.Page seen={seen} /> : <Awaited />
  }
}
