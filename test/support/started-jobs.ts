import { Jobs } from '../../node-runtime/src/platform/jobs.ts'

/** For a part that adds its work to the jobs of a thread, and rests when it is stopped. */
export function startedJobs(): Jobs {
  const jobs = new Jobs()
  jobs.start()
  return jobs
}
