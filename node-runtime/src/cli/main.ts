#!/usr/bin/env node
/**
 * The `baton` command. It consists of two programs, so that the process of a node has no code of the other commands (PKG8). In the package each
 * program is one file, and has its own copy of every module that this file imports.
 */
import { ignoreSignals } from '../platform/program/signals.ts'

const words = process.argv.slice(2)
ignoreSignals(words)
if (words[0] === 'run') await import('./run/main.ts')
else await import('./other-commands.ts')
