/** The packages that the makers of miniflare have bundled into it. It has their code, but not their licenses. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Component, npmPurl } from '../components.ts'
import { filesIn } from './files.ts'
import { ReleaseError } from './run.ts'

const ROOT = join(import.meta.dirname, '../../..')
/** As `licenceTexts` writes it. Each heading names the version from which its text was taken. */
const TEXTS = 'node-runtime/scripts/licences/in-miniflare.txt'
const SECTION = /^==== (\S+) (\S+) \((.+)\) ====\n((?:(?!==== ).*\n)*)/gm
/** Its bundler has left the path of each source in a comment. */
const SOURCE = /^\s*\/\/ \S*\/\.pnpm\/(@?[^@/]+)@([^_/]+)/gm

/** @throws ReleaseError if a package has no license text */
export function inlinedInMiniflare(folder = join(ROOT, 'node_modules/miniflare')): Component[] {
  const sections = [...readFileSync(join(ROOT, TEXTS), 'utf8').matchAll(SECTION)]
  const specs = filesIn(join(folder, 'dist/src'))
    .filter(({ path }) => path.endsWith('.js'))
    .flatMap(({ from }) => [...readFileSync(from, 'utf8').matchAll(SOURCE)])
    .map(([, name, version]) => `${name!.replace('+', '/')} ${version}`)
  if (specs.length === 0) throw new ReleaseError('this miniflare does not say which packages are bundled in it')
  return [...new Set(specs)].map((spec) => {
    const [name, version] = spec.split(' ') as [string, string]
    const ofName = sections.filter((section) => section[1] === name)
    const [, , , license, text] = ofName.find((section) => section[2] === version) ?? ofName.at(-1) ?? []
    if (license === undefined || text === undefined)
      throw new ReleaseError(`miniflare contains ${spec}: add the text of its license to ${TEXTS}`)
    return { name, version, purl: npmPurl(name, version), license, text: text.trim() }
  })
}
