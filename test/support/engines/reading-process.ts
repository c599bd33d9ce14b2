/** A guarded engine that reads its log once and then idles, so that a test can be the writer. It waits while its folder has a file `wait`. */
import { existsSync } from 'node:fs'
import { request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'

while (existsSync('wait')) await sleep(25)
request({ socketPath: process.env.BATON_LOG!, path: '/v1/read', method: 'POST' }, (response) => {
  if (response.statusCode !== 200) process.exit(1)
  response.resume()
}).end()
setInterval(() => undefined, 60_000)
