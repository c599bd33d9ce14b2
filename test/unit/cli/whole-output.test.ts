import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openOutput } from '../../../node-runtime/src/ledger-tools/export/output.ts'
import { backUpControlPlane } from '../../../node-runtime/src/operator/control-plane/backup.ts'
import { PartialOutput } from '../../../node-runtime/src/platform/files/whole-output.ts'
import { writeNewFiles } from '../../../node-runtime/src/platform/files/write-files.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { TIMEOUT_MS } from './made-network.ts'

const SOURCE = join(import.meta.dirname, '../../../node-runtime/src')
const BATON = `"${process.execPath}" "${batonScript()}"`

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-whole-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

/** As on a disk that runs full, a write beyond 512 bytes of a file is cut short, and the next one fails. */
const onFullDisk = (command: string) =>
  spawnSync('sh', ['-c', `ulimit -f 1; ${command}`], { cwd: folder, encoding: 'utf8' })

test('[BK5, CLI4] a network that does not fit on the disk leaves nothing', { timeout: TIMEOUT_MS }, () => {
  const init = onFullDisk(`${BATON} network init --network trade --out net --authority-url http://127.0.0.1:1`)
  expect(init).toMatchObject({ status: 74, stdout: '', stderr: expect.stringContaining('net cannot be written') })
  expect(readdirSync(folder)).toEqual([])
})

test('[BK5] a file whose new content does not fit stays as it was', { timeout: TIMEOUT_MS }, () => {
  writeFileSync(join(folder, 'key'), 'old')
  const script = `import('${SOURCE}/setup/identity/durable-file.ts').then((it) => it.replaceFile('key', 'x'.repeat(2000)))`
  expect(onFullDisk(`"${process.execPath}" -e "${script}"`).stderr).toContain('key cannot be written')
  expect(readdirSync(folder)).toEqual(['key'])
  expect(readFileSync(join(folder, 'key'), 'utf8')).toBe('old')
})

test('[BK5] a command whose standard output is cut off fails', { timeout: TIMEOUT_MS }, () => {
  const help = onFullDisk(`${BATON} submit --help > help.txt`)
  expect(help).toMatchObject({ status: 74, stderr: expect.stringContaining('standard output is not whole') })
})

test('[BK5] new files in a folder that exists: a failure removes them, and nothing else', () => {
  writeFileSync(join(folder, 'mine'), '')
  const files = [
    { path: 'a', content: 'a' },
    { path: 'inner/b', copyOf: join(folder, 'absent') },
  ]
  expect(() => writeNewFiles(folder, files)).toThrow('cannot be written')
  expect(readdirSync(folder)).toEqual(['mine'])
})

test('[BK5] of two outputs with one name, the second does not replace the first', () => {
  const [first, second] = ['first', 'second'].map((content) => {
    const output = new PartialOutput(join(folder, 'out'))
    writeFileSync(output.path, content)
    return output
  })
  first!.finish()
  expect(() => second!.finish()).toThrow('exists')
  expect(readFileSync(join(folder, 'out'), 'utf8')).toBe('first')
})

test('[BK5, CLI12] an export has its name only when it is whole', async () => {
  const broken = await openOutput(join(folder, 'rows.csv'))
  await broken.write('1\n')
  const part = (await broken.breakOff(true))!
  expect(readdirSync(folder)).toEqual([expect.stringMatching(/^rows\.csv\.partial-/)])
  expect(readFileSync(part, 'utf8')).toBe('1\n')
  const whole = await openOutput(join(folder, 'rows.csv'))
  await whole.write('1\n2\n')
  await whole.finish()
  expect(readFileSync(join(folder, 'rows.csv'), 'utf8')).toBe('1\n2\n')
})

test('[BK5] a backup of the control plane that fails at its second database leaves nothing', async () => {
  const databases = join(folder, 'data/databases')
  mkdirSync(databases, { recursive: true })
  const first = new DatabaseSync(join(databases, 'a.sqlite'))
  first.exec('CREATE TABLE one (value)')
  first.close()
  writeFileSync(join(databases, 'b.sqlite'), 'no database'.repeat(100))
  await expect(backUpControlPlane(join(folder, 'data'), join(folder, 'copy'))).rejects.toThrow('b.sqlite')
  expect(readdirSync(folder)).toEqual(['data'])
})
