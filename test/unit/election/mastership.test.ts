import type { ClusterId } from '@baton/shared/base/ids'
import type { KnownGrant } from '@baton/shared/core/mastership/election/types'
import { describe, expect, it } from 'vitest'
import { A, B, C, grantOf, LoneNode, token, viewOf } from './lone-node.ts'

function claiming(): LoneNode {
  const node = new LoneNode().following()
  node.killMaster()
  node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
  return node
}

const see = (node: LoneNode, grant: KnownGrant) => node.feed({ kind: 'grantSeen', ...grant })

describe('a grant', () => {
  it("[EL5] for this process's own claim makes it master, with the token written in the same step", () => {
    const node = claiming()
    const grant = grantOf(B, 2, { nonce: node.claims()[0]!.claim.nonce })
    const step = see(node, grant)
    expect(step.write).toEqual([{ kind: 'ownToken', own: { token: token(2), node: B } }])
    expect(step.send[0]).toEqual({ kind: 'becomeMaster', grant })
    expect(node.role()).toBe('master')
  })

  it('[EL5] makes it master only once, and a copy of the grant only informs', () => {
    const node = claiming()
    const grant = grantOf(B, 2, { nonce: node.claims()[0]!.claim.nonce })
    see(node, grant)
    const again = see(node, grant)
    expect(again.send).toEqual([])
    see(node, grantOf(C, 3))
    expect(node.role()).toBe('follower')
    expect(see(node, grant).rejected).toMatchObject({ code: 'LOWER_TOKEN' })
    expect(node.role()).toBe('follower')
  })

  it('[EL5] makes it master however late it arrives, also when the old master has been heard again', () => {
    const node = claiming()
    const { nonce } = node.claims()[0]!.claim
    node.feed({ kind: 'linkUp', peer: A })
    node.hear(A, { role: 'master' })
    expect(node.role()).toBe('follower')
    see(node, grantOf(B, 2, { nonce }))
    expect(node.role()).toBe('master')
  })

  it('[EL5] for an earlier process makes no master: this process claims the next epoch instead', () => {
    const node = new LoneNode().started({ own: { token: token(1), node: A }, nonceSeed: 'after the restart' })
    node.feed({ kind: 'authorityUp' })
    const step = see(node, grantOf(B, 2, { nonce: 'seed-0-2' }))
    expect(step.send.some((send) => send.kind === 'becomeMaster')).toBe(false)
    expect(node.claims()[0]?.claim).toMatchObject({ epoch: 3, evidence: { kind: 'own' } })
  })

  it('[EL5] for an earlier process makes no master, also while this process claims the same token', () => {
    const node = claiming()
    see(node, grantOf(B, 2, { nonce: 'an earlier seed-0-2' }))
    expect(node.of('becomeMaster')).toEqual([])
    expect(node.claims().at(-1)?.claim).toMatchObject({ epoch: 3, evidence: { kind: 'own' } })
  })

  it('[EL5] makes the founder master for any challenge that it has answered, with or without a resulting session', () => {
    const node = new LoneNode().started()
    node.feed({ kind: 'challenged', challenge: 'first' })
    node.feed({ kind: 'authorityDown' })
    node.feed({ kind: 'challenged', challenge: 'second' })
    node.feed({ kind: 'authorityUp' })
    see(node, grantOf(B, 1, { nonce: 'first', syncSet: [B] }))
    expect(node.role()).toBe('master')
    expect(node.claims()).toEqual([])
  })

  it('[EL5] while no token is known, a challenge is written in the same step that releases its answer', () => {
    const node = new LoneNode().started()
    const step = node.feed({ kind: 'challenged', challenge: 'first' })
    expect(step.write).toEqual([{ kind: 'challenges', challenges: ['first'] }])
    expect(step.send).toEqual([{ kind: 'answerChallenge', challenge: 'first' }])
    see(node, grantOf(A, 1))
    const later = node.feed({ kind: 'challenged', challenge: 'second' })
    expect(later.write).toEqual([])
    expect(later.send).toEqual([{ kind: 'answerChallenge', challenge: 'second' }])
  })

  it('[EL5] the first grant makes its founder master only once, and a copy of it only informs', () => {
    const node = new LoneNode().started()
    node.feed({ kind: 'challenged', challenge: 'first' })
    const grant = grantOf(B, 1, { nonce: 'first', syncSet: [B] })
    see(node, grant)
    see(node, grantOf(A, 2))
    expect(see(node, grant).rejected).toMatchObject({ code: 'LOWER_TOKEN' })
    expect(node.role()).toBe('follower')
  })

  it('[RG2] a restarted master continues under its token only if the guard allows it', () => {
    const own = { token: token(4), node: B }
    const resumed = new LoneNode().started({ own, resume: true })
    expect(resumed.of('resumeMaster')).toEqual([{ kind: 'resumeMaster', token: token(4) }])
    expect(resumed.role()).toBe('master')
    const barred = new LoneNode().started({ own, resume: false })
    expect(barred.role()).not.toBe('master')
  })

  it('[EL5] a lower grant is always refused', () => {
    const node = new LoneNode().following()
    see(node, grantOf(C, 5))
    const step = see(node, grantOf(B, 4))
    expect(step.rejected).toMatchObject({ code: 'LOWER_TOKEN' })
    expect(step.write).toEqual([])
    expect(node.state.own).toEqual({ token: token(5), node: C })
    expect(node.feed({ kind: 'view', view: viewOf(grantOf(B, 4)) }).rejected).toMatchObject({ code: 'LOWER_TOKEN' })
  })

  it('[EL5] a generation takes precedence over an epoch', () => {
    const node = new LoneNode().following()
    see(node, grantOf(C, 5))
    const restored = grantOf(A, 2)
    const mastership = { ...restored.mastership, ...token(2, 1) }
    expect(see(node, { ...restored, mastership }).rejected).toBeUndefined()
    expect(node.state.own).toEqual({ token: token(2, 1), node: A })
  })

  it('[NW1] a higher grant of its own cluster makes a master step down at once', () => {
    const node = new LoneNode().leading()
    const step = see(node, grantOf(C, 3))
    const successor = { token: token(3), node: C }
    expect(step.send[0]).toEqual({ kind: 'stepDown', token: token(2), reason: 'higherToken', successor })
    expect(step.write).toEqual([{ kind: 'ownToken', own: successor }])
    expect(node.role()).toBe('follower')
  })

  it('[RG8] a grant with an equal token for another node is refused and reported, and freezes the cluster', () => {
    const node = new LoneNode().leading()
    const step = see(node, grantOf(C, 2))
    expect(step.rejected).toMatchObject({ code: 'TOKEN_CONFLICT' })
    expect(step.events).toContainEqual(expect.objectContaining({ kind: 'tokenConflict', code: 'TOKEN_CONFLICT' }))
    expect(step.send[0]).toMatchObject({ kind: 'stepDown', reason: 'tokenConflict' })
    expect(node.state.role).toEqual({ kind: 'frozen', token: token(2), nodes: [B, C] })
    expect(see(node, grantOf(B, 3)).rejected).toMatchObject({ code: 'TOKEN_CONFLICT' })
    expect(node.role()).toBe('frozen')
  })

  it('[NW1] a grant of another cluster is ignored', () => {
    const node = new LoneNode().following()
    const grant = grantOf(B, 9)
    const foreign = { ...grant, mastership: { ...grant.mastership, cluster: 'c2' as ClusterId } }
    expect(see(node, foreign).rejected).toMatchObject({ code: 'PEER_UNEXPECTED' })
    expect(node.state.own?.token).toEqual(token(1))
  })

  it('[NW1] a master with a lower token is sent the higher grant', () => {
    const node = new LoneNode().following()
    see(node, grantOf(C, 2))
    const step = node.clear().hear(A, { role: 'master', token: token(1) })
    expect(step.rejected).toMatchObject({ code: 'LOWER_TOKEN' })
    expect(node.messages('inform')[0]).toMatchObject({ peer: A })
  })

  it('[RG8] a heartbeat with another node’s token proves nothing and changes nothing', () => {
    const node = new LoneNode().following()
    expect(node.hear(C, { role: 'master', token: token(1) }).rejected).toMatchObject({ code: 'TOKEN_CONFLICT' })
    expect(node.role()).toBe('follower')
  })
})
