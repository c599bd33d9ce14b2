/** Carries out a step of a remedy, as an operator would. */
import type { Step } from '@baton/shared/formats/remedy'
import { expect } from 'vitest'
import { batonWithin } from './command.ts'
import type { E2eNetwork } from './network.ts'
import { operate } from './operator.ts'

const COMMAND_MS_MAX = 90_000

export async function follow(network: E2eNetwork, step: Step): Promise<void> {
  if (step.kind === 'run' && step.on === null) {
    const words = step.command.split(' ').slice(1)
    const more = words[0] === 'clear' ? ['--yes'] : []
    expect(await operate(network, step.cluster!, ...words, ...more), step.command).toMatchObject({ status: 0 })
  } else if (step.kind === 'run') {
    const { configFile, apiAddress } = network.node(step.on!).files
    const words = step.command.replace('baton.toml', configFile).split(' ').slice(1)
    const more = words[0] === 'rebuild' ? ['--yes'] : ['--url', apiAddress]
    expect(await batonWithin(COMMAND_MS_MAX, ...words, ...more), step.command).toMatchObject({ status: 0 })
  } else if (step.kind === 'act' && step.act === 'stop') {
    network.signal(step.on[0]!, 'SIGTERM')
    await network.ended(step.on[0]!)
  } else if (step.kind === 'act' && step.act === 'start') network.start(step.on[0]!)
  else if (step.kind !== 'wait') throw new Error(`no operator can follow ${JSON.stringify(step)}`)
}
