import { expect, test } from 'vitest'
import { tryLinks } from '../../sim/links/every-link.ts'

/** Bits of the links c1-n1 → c1-n3, c1-n2 → c1-n1, and c1-n1 → control plane. */
const OLD_MASTER_HEARS_NO_SUCCESSOR = 0b100_0110

test('[RG4] a node that attaches again and again, and hears no answer, is silent and leaves the sync set', () => {
  expect(tryLinks(OLD_MASTER_HEARS_NO_SUCCESSOR)).toEqual({ result: 'master' })
})
