import { NO_TOKEN } from '@baton/shared/core/mastership/election/known'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import { expect, test } from 'vitest'
import { SignRequests } from '../../../node-runtime/src/daemon/engines/sign-requests.ts'

/** A master with one request that waits for its log entry. */
function waiting(waitMsMax: number | null = null) {
  const inputs: NodeInput[] = []
  const requests = new SignRequests((input) => inputs.push(input), waitMsMax)
  const answer = requests.sign({ height: 7 } as SignRequest)
  return { inputs, requests, answer }
}

test('[SG1] a deposed master refuses the requests that wait', async () => {
  const { inputs, requests, answer } = waiting()
  requests.refuseAll()
  expect(await answer).toMatchObject({ signs: false })
  expect(inputs).toHaveLength(1)
})

test('[SG6] a master whose log entry is not held refuses after a while, and then at once until the entry is held', async () => {
  const { inputs, requests, answer } = waiting(1)
  const next = () => requests.sign({ height: 8 } as SignRequest)
  expect([await answer, await next()]).toMatchObject([{ signs: false }, { signs: false }])
  expect(inputs).toHaveLength(1)
  const held = (request: number) =>
    requests.onAnswer({ kind: 'signature', token: NO_TOKEN, request, date: new Uint8Array(0) })
  held(1)
  const later = next()
  held(2)
  expect(await later).toMatchObject({ signs: true })
})
