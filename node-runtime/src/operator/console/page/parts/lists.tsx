/** API35: the records with a prefix, and the holdings of an account. */

import { type Holding, type List, type ListedRecord, listPath } from '@baton/shared/core/ledger/built-in/lists'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { overview } from '../state/live.ts'
import { queryOf, useReading } from '../state/reading.ts'
import { href } from '../state/route.ts'
import { number, t } from '../text/language.ts'
import { Card, Said, Table } from './elements.tsx'
import { WithAmounts } from './ledger-parts.tsx'

const PAGE_ENTRIES = 20
const VALUE_CHARACTERS = 200

export function Records({ prefix }: { prefix: string }) {
  const { ledger, words } = t()
  const show = (records: readonly ListedRecord[]) => (
    <Table
      heads={[ledger.record, words.version, words.value]}
      rows={records.map(({ key, version, value }) => [
        key,
        <a key="key" href={href('ledger', { q: key })}>
          <Said text={key} />
        </a>,
        version,
        <Said key="value" text={value.length > VALUE_CHARACTERS ? `${value.slice(0, VALUE_CHARACTERS)}…` : value} />,
      ])}
    />
  )
  return <Paged list="records" of={prefix} show={show} isShown={({ key }) => key !== prefix} />
}

export function Holdings({ account }: { account: string }) {
  const show = (holdings: readonly Holding[]) => (
    <WithAmounts
      of={holdings}
      show={(amountOf) => (
        <ul class="lines">
          {holdings.map((one) => (
            <li key={one.asset}>{amountOf(one, 'balance')}</li>
          ))}
        </ul>
      )}
    />
  )
  return <Paged list="holdings" of={account} show={show} isShown={() => true} />
}

/** @param isShown a first page without such an entry is left out */
function Paged<Entry>({
  list,
  of,
  show,
  isShown,
}: {
  list: List
  of: string
  show: (entries: readonly Entry[]) => ComponentChildren
  isShown: (entry: Entry) => boolean
}) {
  const { ledger } = t()
  const [after, setAfter] = useState<string | null>(null)
  const path = listPath(list, of, { after, limit: PAGE_ENTRIES })
  type Answer = { height: number; value: Record<List, readonly Entry[]> & { next: string | null } }
  const page = useReading<Answer>(queryOf(path), overview.value?.chain?.height).value
  if (!page || (after === null && !page.value.next && !page.value[list].some(isShown))) return null
  const go = (to: string | null, says: string) => (
    <button type="button" onClick={() => setAfter(to)}>
      {says}
    </button>
  )
  return (
    <Card title={ledger[list]}>
      {show(page.value[list])}
      <div class="controls">
        {page.value.next !== null && go(page.value.next, ledger.nextPage)}
        {after !== null && go(null, ledger.firstPage)}
      </div>
      <small>{ledger.listed(number(page.height))}</small>
    </Card>
  )
}
