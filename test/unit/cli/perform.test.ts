import { BatonError } from '@baton/shared/base/errors'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type Operation, perform } from '../../../node-runtime/src/cli/operate/perform.ts'
import type { AuthorityClient, OperationRequest } from '../../../node-runtime/src/client/authority-client.ts'

interface Said {
  readonly name: string
  readonly body: OperationRequest
}

/** An authority whose registry shows the next entry of `looks` at each reading. */
function authority(looks: readonly { version: number; master: string }[], refuse: readonly (string | null)[] = []) {
  const said: Said[] = []
  const refusals = [...refuse]
  let look = 0
  const stateNow = () => ({
    ...looks[Math.min(look, looks.length - 1)]!,
    generation: 0,
    epoch: 1,
    syncSet: [],
    bars: [],
  })
  const client = {
    status: async () => {
      const state = stateNow()
      look += 1
      return { state }
    },
    operate: async (_cluster: string, name: string, body: OperationRequest) => {
      said.push({ name, body })
      const code = body.dryRun ? null : refusals.shift()
      if (code) throw new BatonError(code as 'STALE_VERSION', 'said the test')
      return { state: stateNow(), events: [{ event: 'ordered', who: 'ann', why: body.why }] }
    },
  }
  return { said, client: client as unknown as AuthorityClient }
}

const masterOf = ({ master }: { master: string }) => master
const ORDER: Operation = { name: 'order', cluster: 'c1', fields: { id: 'o-1', node: 'c1-n1' }, seen: masterOf as never }
const DANGEROUS: Operation = { ...ORDER, danger: 'c1-n1 will be replaced as master' }

describe('an operation of an operator on the command line', () => {
  let output = ''
  let errors = ''
  beforeEach(() => {
    output = ''
    errors = ''
    vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
      output += String(text)
      return true
    })
    vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
      errors += String(text)
      return true
    })
  })
  afterEach(() => void vi.restoreAllMocks())

  it('[CLI9] first reads the state, and then acts on the version that it has seen', async () => {
    const { said, client } = authority([{ version: 7, master: 'c1-n1' }])
    await perform(client, ORDER, { reason: 'wrong results' })
    expect(said.map(({ body }) => body)).toEqual([
      { id: 'o-1', node: 'c1-n1', why: 'wrong results', dryRun: true },
      { id: 'o-1', node: 'c1-n1', why: 'wrong results', dryRun: false, against: 7 },
    ])
    expect(output).toContain('ordered (ann: wrong results)\nmaster c1-n1')
  })

  it('[CLI9] with --dry-run changes nothing, and says what would be at stake', async () => {
    const { said, client } = authority([{ version: 7, master: 'c1-n1' }])
    expect(await perform(client, DANGEROUS, { dryRun: true })).toBeNull()
    expect(said.map(({ body }) => body.dryRun)).toEqual([true])
    expect(output).toContain('dry run: ordered')
    expect(errors).toContain('c1-n1 will be replaced as master')
  })

  it('[CLI9] that is dangerous needs `--yes` where no one can be asked (no terminal)', async () => {
    const { said, client } = authority([{ version: 7, master: 'c1-n1' }])
    await expect(perform(client, DANGEROUS, {})).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    expect(said.map(({ body }) => body.dryRun)).toEqual([true])
    expect(errors).toContain('c1-n1 will be replaced as master')
    await perform(client, DANGEROUS, { yes: true })
    expect(said.map(({ body }) => body.dryRun)).toEqual([true, true, false])
  })

  it('[CLI9, RG1] is repeated when only the version has changed, and refused when the relevant state has changed', async () => {
    const same = [1, 2, 3].map((version) => ({ version, master: 'c1-n1' }))
    const moved = authority(same, ['STALE_VERSION', null])
    await perform(moved.client, ORDER, {})
    expect(moved.said.map(({ body }) => body.against)).toEqual([undefined, 2, 3])
    const changed = authority([same[0]!, same[1]!, { version: 3, master: 'c1-n2' }], ['STALE_VERSION'])
    await expect(perform(changed.client, ORDER, {})).rejects.toMatchObject({ code: 'STALE_VERSION' })
    expect(changed.said.filter(({ body }) => !body.dryRun)).toHaveLength(1)
  })

  it('[CLI2, CLI9] prints one JSON line with --json', async () => {
    const { client } = authority([{ version: 7, master: 'c1-n1' }])
    await perform(client, ORDER, { json: true })
    expect(JSON.parse(output)).toMatchObject({
      dryRun: false,
      events: [{ event: 'ordered' }],
      state: { master: 'c1-n1' },
    })
  })
})
