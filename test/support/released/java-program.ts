/** The program that a release keeps for the Java library, as source and as a class file. */
import { classPath } from '../java/driver.ts'
import { run } from '../java/maven.ts'

export const JAVA_PROGRAM = 'ReleasedProgram'

/** Compiles with the library of this checkout. */
export async function compileJavaProgram(source: string, folder: string): Promise<void> {
  await run(folder, 'javac', '--release', '25', '-cp', await classPath(), '-d', folder, source)
}
