import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { shellWord } from '../../../node-runtime/src/platform/text/shell-word.ts'

test('[CLI4] a path in a printed command reaches the program unchanged when the command is pasted', () => {
  const paths = [
    'Bank Süd #1 100%/net',
    "it's",
    '"a" $HOME `id`',
    '~/net',
    'a\\b;c&d|e',
    '*',
    '',
    '-n x',
    'two\nlines',
    "'",
  ]
  const { stdout } = spawnSync('sh', ['-c', `printf '%s\\0' ${paths.map(shellWord).join(' ')}`], { encoding: 'utf8' })
  expect(stdout.split('\0').slice(0, -1)).toEqual(paths)
})

test('[CLI4] a path without special characters is printed as it is', () => {
  for (const path of ['net/nodes/c1-n1/baton.toml', '/srv/Süd/b_1@2.toml', '10.0.0.1:7101'])
    expect(shellWord(path)).toBe(path)
})
