import { DISCLOSURE_START, verifyDisclosure } from '../../../client/sealed/disclosure.ts'
import { print, printJson } from '../../../platform/program/command-io.ts'
import { whenOf } from '../proving.ts'
import { proofText } from './proof.ts'
import { laterChangesLine, trustedBy, type Verifiable } from './verifiable.ts'

export const DISCLOSURE: Verifiable = {
  name: 'a sealed record that `baton reader disclose` has opened',
  fits: ({ start }) => DISCLOSURE_START.test(start),
  async verify(given, options) {
    const trust = await trustedBy(options)
    const shows = await verifyDisclosure(await proofText(given), trust)
    const { network } = trust.genesis
    const notChecked = [
      'what later blocks have changed',
      'whether each of the readers can open the record: none can get another text',
      ...laterChangesLine(options),
    ]
    if (options.json) return printJson({ kind: 'disclosure', network, shows, notChecked })
    const { key, version, height, time } = shows
    print(
      `valid: version ${version} of record ${JSON.stringify(key)} in network ${network}, ${whenOf({ height, time })}`,
    )
    for (const line of notChecked) print(`not checked: ${line}`)
    print(JSON.stringify(shows, null, 2))
  },
}
