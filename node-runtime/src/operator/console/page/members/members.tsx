/** Who votes, who observes, which changes were made, and who has signed the open ones. */
import { quorum } from '@baton/shared/base/quorum'
import type { Change } from '@baton/shared/formats/members/change'
import type { Member } from '@baton/shared/formats/members/member-list'
import type { Overview } from '@baton/shared/insight/overview'
import { useState } from 'preact/hooks'
import type { MembersAnswer } from '../../../../api/node-service.ts'
import { fingerprintText } from '../../../../platform/text/fingerprint.ts'
// Keeps the first load in one chunk.
import '../main.tsx'
import { Awaited, Card, Data, Mark, Said, Table, Verdict } from '../parts/elements.tsx'
import { useReading } from '../state/reading.ts'
import { number, t, time } from '../text/language.ts'
import { texts } from './texts.ts'
import { Verification, type Verified } from './verification.tsx'

export function Page({ seen }: { seen: Overview }) {
  const text = texts()
  const { value: said, refusal } = useReading<MembersAnswer>('members', seen.chain?.height)
  const [verified, setVerified] = useState<Verified | null>(null)
  if (!said) return <Awaited refusal={refusal} />
  const proven = verified?.members?.sets.at(-1)?.hash === said.set.hash ? verified.members : null
  const { set, changes } = proven ? { set: proven.sets.at(-1)!, changes: proven.changes } : said
  const voters = set.voters.length
  const needed = quorum(voters)
  return (
    <>
      <Verdict tone={needed < voters ? 'good' : 'warn'} says={text.votes(voters, set.observers.length)}>
        {text.quorum(needed, voters - needed)}
      </Verdict>
      <Card title={t().pages.members}>
        <Table
          heads={[text.member, t().words.state, text.since, text.ownerKey]}
          rows={set.everyone.map((member) => [
            member.cluster,
            <Said key="name" text={member.cluster} />,
            <Standing key="standing" of={member} />,
            number(member.since),
            Object.keys(said.keys).map(
              (key) => said.keys[key as never] === member.cluster && <code key={key}>{key} </code>,
            ),
          ])}
        />
      </Card>
      <Card title={text.open}>
        {said.open.length === 0 ? <p class="soft">{text.noneOpen}</p> : <Open changes={said.open} />}
      </Card>
      <Card title={text.made}>
        {changes.length === 0 ? (
          <p class="soft">{text.noneMade}</p>
        ) : (
          <Table
            heads={[text.change, t().words.block, t().words.time, text.signed]}
            rows={changes
              .toReversed()
              .map(({ change, height, time: at, signers }) => [
                change.number,
                <What key="what" change={change} />,
                number(height),
                time(at),
                signers.join(', '),
              ])}
          />
        )}
      </Card>
      <Verification verified={verified} isCurrent={proven !== null} setVerified={setVerified} />
    </>
  )
}

function Standing({ of: { standing, promotion, claim } }: { of: Member }) {
  const text = texts()
  return (
    <>
      {text.standings[standing]}
      {promotion && <small>{text.promoted}</small>}
      {claim && (
        <p>
          <Mark tone="warn">
            {text.claimed(time(claim.notBefore))} <code>{claim.key}</code>
          </Mark>
        </p>
      )}
    </>
  )
}

function Open({ changes }: { changes: MembersAnswer['open'] }) {
  const text = texts()
  return (
    <Table
      heads={[text.change, text.signed, text.missing, text.fingerprint]}
      rows={changes.map(({ hash, change, signers, needed: { among, count, also } }) => {
        const lacking = among.filter((member) => !signers.includes(member))
        const more = count - (among.length - lacking.length)
        return [
          hash,
          <>
            <What change={change} />
            {change.expiresAt && <small>{text.expires(time(change.expiresAt))}</small>}
          </>,
          signers.join(', '),
          [
            ...(more > 0 ? [text.more(more, lacking.join(', '))] : []),
            ...(also === null || signers.includes(also) ? [] : [text.also(also)]),
          ].join(t().words.separator),
          <code key="hash">{fingerprintText(hash)}</code>,
        ]
      })}
    />
  )
}

function What({ change: { number: at, what } }: { change: Change }) {
  const { kinds } = texts()
  if (what.kind === 'policy') {
    return (
      <>
        {at}. {kinds.policy}
        <Data of={what.policy} />
      </>
    )
  }
  const name = what.kind === 'admit' ? what.member.cluster : what.cluster
  return <>{`${at}. ${kinds[what.kind === 'remove' ? what.reason : what.kind](name)}`}</>
}
