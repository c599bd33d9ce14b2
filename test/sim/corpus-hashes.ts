/** `--hashes`: a change that keeps the behavior of the core keeps every line of this output. */
import { readCorpus } from './corpus.ts'
import { bundle } from './jobs/bundle.ts'
import { Pool } from './jobs/pool.ts'
import type { Answer, Task } from './jobs/task.ts'

/** Prints the hash of the events of each entry of the corpus. Returns the exit status. */
export async function printCorpusHashes(jobs: number, json: boolean): Promise<number> {
  const entries = readCorpus().map(({ name, spec }) => ({ name, task: { spec, twice: false, failsQuietly: false } }))
  const tasks = entries.map(({ task }) => task)
  const answers = new Map<Task, Answer>()
  const { path, remove } = await bundle()
  const pool = new Pool(path)
  try {
    await pool.work(tasks, jobs, (answer, task) => answers.set(task, answer))
  } finally {
    pool.stop()
    remove()
  }
  const rows = entries.map(({ name, task }) => {
    const answer = answers.get(task)!
    return answer.ok
      ? { name, hash: answer.result.hash, broken: answer.result.broken }
      : { name, hash: '-', broken: answer.why }
  })
  const lines = rows.map(({ name, hash, broken }) => `${hash}  ${name}${broken === null ? '' : `  ${broken}`}`)
  console.log(json ? JSON.stringify(rows) : lines.join('\n'))
  return rows.every(({ broken }) => broken === null) ? 0 : 1
}
