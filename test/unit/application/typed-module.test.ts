import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { expect, test } from 'vitest'
import { loadModule } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { GENESIS } from '../../support/samples/fixed-network.ts'

const moduleOf = (made: string) => `export default { interface: 1, create: ({ builtIn }) => (${made}) }`

test.each([
  [
    'my app.ts',
    `${moduleOf('builtIn()')} satisfies object`,
    /TypeScript.*npx esbuild 'my app.ts' .*--outfile='my app.mjs'$/,
  ],
  ['imports.mjs', "import { extend } from '@baton/node/application'", /npx esbuild .*--outfile=imports.bundle.mjs$/],
  ['spread.mjs', moduleOf("{ ...builtIn(), name: 'mine' }"), /a spread .* use extend\(/],
  ['no-spread.mjs', moduleOf("{ name: 'mine', snapshot: 'mine' }"), /^correct the module$/],
])('[LE38] the remedy for %s fits its cause', async (file, text, remedy) => {
  const bytes = Buffer.from(text)
  await expect(loadModule({ file, bytes, hash: sha256(bytes) }, GENESIS)).rejects.toMatchObject({
    code: 'APPLICATION_INVALID',
    remedy: expect.stringMatching(remedy),
  })
})
