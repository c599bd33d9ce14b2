/** Takes operator tokens on the page of the control plane, and the token of the API on a node that asks for one. */
import { useState } from 'preact/hooks'
import { Card, Form, Refused, Said, Verdict } from '../parts/elements.tsx'
import { failure } from '../state/live.ts'
import { place, type Refusal, signIn, signOut, tokens } from '../state/session.ts'
import { t } from '../text/language.ts'

export function SignIn() {
  const { signIn: texts, pages, operatorRoles } = t()
  const [refusal, setRefusal] = useState<Refusal | null>(null)
  if (place === 'local')
    return (
      <Verdict tone="warn" says={texts.noKey}>
        <Said text={failure.value?.message} />
      </Verdict>
    )
  async function submit({ token = '' }: Record<string, string>, form: HTMLFormElement) {
    const refused = await signIn(token.trim())
    setRefusal(refused)
    if (refused === null) form.reset()
  }
  return (
    <Card title={texts.tokens}>
      <p class="soft">
        {place === 'control-plane' && texts.several} {texts.memory}
      </p>
      <Form submit={submit}>
        <label class="grow">
          {place === 'node' ? texts.apiToken : texts.operatorToken}
          <input name="token" type="password" required autocomplete="off" />
        </label>
        <button type="submit" class="primary">
          {pages['sign-in']}
        </button>
      </Form>
      <Refused refusal={refusal} />
      <ul class="lines">
        {tokens.value.map(({ cluster, name, role }) => (
          <li key={cluster} class="apart">
            <span>
              <b>{cluster}</b> · <Said text={name} /> · {operatorRoles[role]}
            </span>
            <button type="button" class="small" onClick={() => signOut(cluster)}>
              {texts.signOut(cluster)}
            </button>
          </li>
        ))}
      </ul>
    </Card>
  )
}
