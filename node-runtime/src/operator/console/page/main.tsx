/** The frame around the pages: navigation, language, theme, and whether what is shown is fresh. */
import type { Overview } from '@baton/shared/insight/overview'
import { effect } from '@preact/signals'
import { type FunctionComponent, render } from 'preact'
import { useErrorBoundary, useLayoutEffect, useRef } from 'preact/hooks'
import { Now } from './pages/now.tsx'
import { SignIn } from './pages/sign-in.tsx'
import { Awaited, Mark, Refused, Said, Verdict } from './parts/elements.tsx'
import { onDemand } from './parts/on-demand.tsx'
import { diagnosis, failure, overview, paused, startPolling, whyStale } from './state/live.ts'
import { href, route } from './state/route.ts'
import { place, tokenEnded, tokens } from './state/session.ts'
import { stored } from './state/stored.ts'
import type { Dictionary } from './text/en.ts'
import { language, speak, t, time } from './text/language.ts'

type PageName = keyof Dictionary['pages']

const PAGES: { readonly [Name in PageName]?: FunctionComponent<{ seen: Overview }> } = {
  now: Now,
  cluster: onDemand(() => import('./pages/cluster.tsx')),
  'what-if': onDemand(() => import('./pages/what-if.tsx')),
  // The control plane has no blocks, and its page may not ask nodes.
  ...(place !== 'control-plane' && {
    availability: onDemand(() => import('./availability/availability.tsx')),
    members: onDemand(() => import('./members/members.tsx')),
    ledger: onDemand(() => import('./pages/ledger.tsx')),
    transaction: onDemand(() => import('./pages/transaction.tsx')),
  }),
  events: onDemand(() => import('./pages/events.tsx')),
  ...(place === 'control-plane' && { 'sign-in': SignIn }),
}
const NAMES = Object.keys(PAGES) as readonly PageName[]

/** SG10: these are about Baton's own chain. */
const OF_LEDGER: readonly PageName[] = ['availability', 'members', 'ledger', 'transaction']

function isOffered(name: PageName): boolean {
  if (diagnosis.value?.validator === undefined) return true
  return !OF_LEDGER.includes(name) && !(name === 'events' && overview.value?.noControlPlane)
}

/** Empty: as the system has it. */
const theme = stored<string>('localStorage', 'theme', '')

function Console() {
  const { shell, pages } = t()
  const seen = overview.value
  const isLocked = place === 'control-plane' ? tokens.value.length === 0 : failure.value?.error === 'UNAUTHENTICATED'
  const name = isLocked ? 'sign-in' : NAMES.find((one) => one === route.value.page)
  const title = name === undefined ? shell.noPage : pages[name]
  const heading = useRef<HTMLHeadingElement>(null)
  const shown = useRef(name)
  useLayoutEffect(() => {
    document.title = [title, seen?.network ?? [], 'Baton'].flat().join(' · ')
    if (shown.current !== name) heading.current?.focus()
    shown.current = name
  })
  return (
    <>
      <header>
        <button type="button" class="skip" onClick={() => heading.current?.focus()}>
          {shell.skip}
        </button>
        <span class="brand">
          Baton <span class="soft">{seen?.network}</span>
        </span>
        <nav aria-label={shell.pages}>
          {!isLocked &&
            NAMES.filter(isOffered).map((one) => (
              <a key={one} href={href(one)} aria-current={one === name && 'page'}>
                {one === 'sign-in' ? t().signIn.tokens : pages[one]}
              </a>
            ))}
        </nav>
        <Settings />
      </header>
      <main>
        <div class="apart">
          <h1 ref={heading} tabIndex={-1}>
            {title}
          </h1>
          {seen && (
            <small>
              {seen.node && shell.seenFrom(seen.node)}{' '}
              {shell.asOf(time(seen.at), Intl.DateTimeFormat().resolvedOptions().timeZone)}
            </small>
          )}
        </div>
        <Refused refusal={tokenEnded.value} />
        {!isLocked && <Freshness />}
        {name === 'sign-in' ? (
          <SignIn />
        ) : (
          name && (seen ? <Page key={name} name={name} seen={seen} /> : !failure.value && <Awaited />)
        )}
      </main>
    </>
  )
}

/** An answer that the page cannot read must not leave an old picture on the screen. */
function Page({ name, seen }: { name: PageName; seen: Overview }) {
  const [error, retry] = useErrorBoundary()
  useLayoutEffect(() => error && retry(), [seen, route.value])
  const Shown = PAGES[name]!
  return error ? <Refused refusal={{ error: 'INTERNAL', message: String(error) }} /> : <Shown seen={seen} />
}

function Freshness() {
  const { shell } = t()
  const seen = overview.value
  const stale = seen && shell.stale(time(seen.at))
  if (failure.value)
    return (
      <Verdict tone="bad" says={failure.value.message}>
        {stale} {!paused.value && shell.retries}
      </Verdict>
    )
  const why = whyStale.value
  const notes = [
    why && `${shell.mayBeOld} ${shell.whyOld[why as keyof typeof shell.whyOld] ?? why}`,
    paused.value ? stale : seen?.controlPlaneUp && seen.controlPlaneError,
    ...(seen?.refusedTokens ?? []).map(({ cluster, message }) => shell.refusedToken(cluster, message)),
  ]
  return (
    <>
      {notes.map(
        (note) =>
          note && (
            <p key={note}>
              <Mark tone="warn">
                <Said text={note} />
              </Mark>
            </p>
          ),
      )}
    </>
  )
}

function Settings() {
  const { shell } = t()
  const isDark = theme.value === '' ? matchMedia('(prefers-color-scheme: dark)').matches : theme.value === 'dark'
  const otherTheme = isDark ? 'light' : 'dark'
  const [otherLanguage, itsName] = language.value === 'en' ? ['zh-Hans', '中文 ZH'] : ['en', 'English']
  return (
    <div class="controls">
      {overview.value && (
        <button
          type="button"
          class="small"
          onClick={() => {
            paused.value = !paused.value
          }}
        >
          {paused.value ? shell.resume : shell.pause}
        </button>
      )}
      <button
        type="button"
        class="small"
        onClick={() => {
          theme.value = otherTheme
        }}
      >
        {shell[otherTheme]}
      </button>
      <button
        type="button"
        class="small"
        lang={otherLanguage}
        onClick={() => speak(otherLanguage).catch(() => undefined)}
      >
        {itsName}
      </button>
    </div>
  )
}

effect(() => {
  const root = document.documentElement
  root.lang = language.value
  root.dataset.theme = theme.value
  root.toggleAttribute('data-stale', failure.value !== null)
})
startPolling()
render(<Console />, document.getElementById('console')!)
