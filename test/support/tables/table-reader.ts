/** Reads files as `baton submit` does, in a folder that ends with the test file. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from 'vitest'
import { type InputOptions, readLines } from '../../../node-runtime/src/ledger-tools/input/lines.ts'
import { type Mapping, readMapping, recordMapping } from '../../../node-runtime/src/ledger-tools/input/table/mapping.ts'
import { readLine } from '../../../node-runtime/src/ledger-tools/submit/prepare-line.ts'

export function tableReader(name: string) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-table-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  const file = join(folder, name)

  /** Each action as `line key value`, or `line: why it is none`, or `line left out: what`. */
  async function read(
    content: string | Uint8Array,
    given: Mapping | string | null = 'r/{No}',
    options: InputOptions = {},
  ) {
    writeFileSync(file, content)
    const mapping = typeof given === 'string' ? recordMapping(given) : given
    const found: string[] = []
    const onLeftOut = (line: number, what: string) => void found.push(`${line} left out: ${what}`)
    for await (const line of readLines(file, { ...options, mapping, onLeftOut })) {
      const content = readLine(line)
      const action = content.ok && content.value.kind === 'actions' ? content.value.actions[0]! : null
      const text = action?.kind === 'put' ? `${action.key} ${action.value}` : JSON.stringify(action)
      found.push(content.ok ? `${line.number} ${text}` : `${line.number}: ${content.why}`)
    }
    return found.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
  }

  function mapped(json: object | string): Mapping {
    const path = join(folder, 'mapping.json')
    writeFileSync(path, typeof json === 'string' ? json : JSON.stringify(json))
    return readMapping(path)
  }

  return { file, read, mapped }
}
