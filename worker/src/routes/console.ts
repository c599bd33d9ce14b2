/** The files of the console. They are part of the Worker's script, so every way to deploy it has them, and they wake no object. */
import { consoleAnswer, isForConsole } from '@baton/shared/insight/console-files'
import { createMiddleware } from 'hono/factory'
import { files } from '#console-files'

export const serveConsole = createMiddleware(async ({ req }, next) => {
  const answer =
    isForConsole(req.method, req.path, req.header('accept')) && consoleAnswer(files, 'control-plane', req.path)
  return answer ? new Response(answer.body, { status: answer.status, headers: answer.headers }) : next()
})
