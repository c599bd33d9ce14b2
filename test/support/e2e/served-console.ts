import { expect } from 'vitest'

/** Expects the page of the console at this origin, and every file that it names. */
export async function expectConsole(origin: string, place: string): Promise<void> {
  const html = await (await fetch(`${origin}/console/`)).text()
  expect(html).toContain(`data-place="${place}"`)
  for (const [, name] of html.matchAll(/(?:src|href)="(.+?)"/g)) {
    const answer = await fetch(`${origin}/console/${name}`)
    await answer.arrayBuffer()
    expect(answer.status, name).toBe(200)
    if (name!.endsWith('.js')) expect(answer.headers.get('content-encoding')).toMatch(/^(gzip|br)$/)
  }
}
