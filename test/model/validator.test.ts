import { expect, test } from 'vitest'
import { checkValidator, VALIDATOR_SEARCHES } from './validator/checks.ts'

test.for(VALIDATOR_SEARCHES.filter(({ isLong }) => isLong !== true).map((search) => [search.name, search] as const))(
  '%s',
  async ([, search]) => {
    const { passed, detail } = await checkValidator(search)
    expect(passed, detail).toBe(true)
  },
)
