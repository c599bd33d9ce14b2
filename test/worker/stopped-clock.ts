import { onTestFinished, vi } from 'vitest'

/** The authority runs in this isolate. While its clock stands, neither `masterTtl` nor the grace time ends, however slow the machine is. @returns what lets it go on */
export function stopClock(): () => void {
  const stopped = vi.spyOn(Date, 'now').mockReturnValue(Date.now())
  const resume = () => stopped.mockRestore()
  onTestFinished(resume)
  return resume
}
