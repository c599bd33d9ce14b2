/** The elements that all pages are made of. A state always has a sign and a word besides its color. */
import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'
import type { Refusal } from '../state/session.ts'
import { span, t } from '../text/language.ts'

export type Tone = 'good' | 'warn' | 'bad' | 'plain'
type Parent<Props = unknown> = Props & { readonly children?: ComponentChildren }

const SIGNS: Record<Tone, string> = { good: '✓', warn: '!', bad: '✕', plain: '?' }

export function Mark({ tone, children }: Parent<{ tone: Tone }>) {
  return (
    <span class={`mark ${tone}`}>
      <span class="sign" aria-hidden="true" data-sign={SIGNS[tone]} />
      <span>{children}</span>
    </span>
  )
}

/** The answer of a page, in one sentence. */
export function Verdict({ tone, says, children }: Parent<{ tone: Tone; says: string }>) {
  return (
    <div class={`verdict ${tone}`} role="status">
      <Mark tone={tone}>
        <strong>{says}</strong>
        {children}
      </Mark>
    </div>
  )
}

export function Card({ title, children }: Parent<{ title: string }>) {
  const id = useId()
  return (
    <section class="card" aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {children}
    </section>
  )
}

export type Row = readonly [key: string | number, ...cells: ComponentChildren[]]

/** On a narrow screen each row becomes a block, whose cells repeat their heading. */
export function Table({ heads, rows }: { heads: readonly string[]; rows: readonly Row[] }) {
  return (
    <table class="rows">
      <thead>
        <tr>
          {heads.map((head) => (
            <th scope="col" key={head}>
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(([key, first, ...cells]) => (
          <tr key={key}>
            <th scope="row">{first}</th>
            {heads.slice(1).map((head, index) => (
              <td key={head} data-head={head}>
                <div>{cells[index]}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

export function Facts({ of }: { of: readonly (readonly [name: string, value: ComponentChildren])[] }) {
  return (
    <dl class="facts">
      {of.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

/** Text of users or servers. It is isolated, so that its marks of direction do not turn the text around it. */
export function Said({ text }: { text: unknown }) {
  return <bdi class="said">{typeof text === 'string' ? text : JSON.stringify(text)}</bdi>
}

/** Plain data of any form. */
export function Data({ of }: { of: object }) {
  return <Facts of={Object.entries(of).map(([name, value]) => [name, <Said key={name} text={value} />])} />
}

export function Refused({ refusal }: { refusal: Refusal | null | undefined }) {
  if (!refusal) return null
  const retryAfterMs = refusal.retryAfterMs ?? refusal.details?.retryAfterMs
  const remedy = retryAfterMs ? t().shell.retryIn(span(retryAfterMs)) : refusal.remedy
  return (
    <p role="alert">
      <Mark tone="bad">
        <Said text={refusal.message} /> <code>{String(refusal.error)}</code>
        {remedy && (
          <small>
            <Said text={remedy} />
          </small>
        )}
      </Mark>
    </p>
  )
}

/** Stands in for an answer that has not come. */
export function Awaited({ refusal }: { refusal?: Refusal | undefined }) {
  return refusal ? <Refused refusal={refusal} /> : <p class="soft loading">{t().shell.loading}</p>
}

/** Moves between pages of a list, newest first. */
export function Pager<Place>({
  at,
  next,
  go,
}: {
  at: Place | null
  next: Place | null
  go: (to: Place | null) => void
}) {
  return (
    <div class="controls">
      {next !== null && (
        <button type="button" onClick={() => go(next)}>
          {t().words.older}
        </button>
      )}
      {at !== null && (
        <button type="button" onClick={() => go(null)}>
          {t().words.newest}
        </button>
      )}
    </div>
  )
}

export function Form({
  submit,
  children,
}: Parent<{ submit: (fields: Record<string, string>, form: HTMLFormElement) => unknown }>) {
  return (
    <form
      class="controls"
      onSubmit={(event) => {
        event.preventDefault()
        submit(Object.fromEntries(new FormData(event.currentTarget)) as Record<string, string>, event.currentTarget)
      }}
    >
      {children}
    </form>
  )
}
