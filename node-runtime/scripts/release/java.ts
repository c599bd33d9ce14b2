/** The Java library, as a Maven repository takes it. Not built by Maven, whose bytes depend on the JDK and the settings of the host. */
import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { ROOT } from '../bundle.ts'
import { type Build, type Entry, filesIn, stage } from './files.ts'
import { ARCHITECTURES, imageLibraries, jars, jdk } from './inputs.ts'
import type { Part } from './parts.ts'
import { run } from './run.ts'

const SOURCES = 'java/src/main/java/'
/** Scanners know a jar by the files in this folder. */
const MAVEN = 'META-INF/maven/baton/baton-client'

export function writeJavaLibrary({ files }: Part, build: Build): void {
  const stem = join(build.out, `baton-client-${build.version}`)
  const pom = readFileSync(join(ROOT, 'node-runtime/java/pom.xml'), 'utf8')
  const license = { path: 'META-INF/LICENSE', from: join(ROOT, 'LICENSE') }
  const sources = files.flatMap((file) =>
    file.path.startsWith(SOURCES) ? { ...file, path: file.path.slice(SOURCES.length) } : [],
  )
  const classes = stage([], build)
  const options = ['--release=25', '-g', '-encoding', 'UTF-8', '-d', classes, '-cp', jars(pom).join(delimiter)]
  runJdk('javac', [...options, ...sources.map(({ path }) => path)], stage(sources, build))
  const described = [
    { path: 'META-INF/MANIFEST.MF', text: 'Manifest-Version: 1.0\nAutomatic-Module-Name: baton.client\n' },
    { path: `${MAVEN}/pom.xml`, text: pom },
    { path: `${MAVEN}/pom.properties`, text: `groupId=baton\nartifactId=baton-client\nversion=${build.version}\n` },
  ]
  writeJar(`${stem}.jar`, [...described, license, ...filesIn(classes)], build)
  writeJar(`${stem}-sources.jar`, [license, ...sources], build)
  writeFileSync(`${stem}.pom`, pom)
}

/** Without compression, because the JDK compresses with the zlib of the host. */
function writeJar(file: string, entries: readonly Entry[], build: Build): void {
  const date = new Date(build.time * 1_000).toISOString()
  const options = ['--create', '--no-manifest', '--no-compress', `--date=${date}`, `--file=${file}`]
  runJdk('jar', [...options, ...entries.map(({ path }) => path)], stage(entries, build))
}

/** Without the user's options for Java. */
function runJdk(program: string, args: readonly string[], cwd: string): void {
  const env = { LC_ALL: 'C.UTF-8', TZ: 'UTC', LD_LIBRARY_PATH: join(imageLibraries(ARCHITECTURES.amd64), 'lib') }
  run(join(jdk(), 'bin', program), args, { cwd, env })
}
