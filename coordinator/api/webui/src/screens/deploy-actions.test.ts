import { expect, test } from 'vitest'
import type { DeployedVersion, Deployment, Model, Route } from '../lib/types'
import { defaultRequest, nextShare, rollbackOf, routesTo } from './deploy-actions'

function canary(routes: Route[]): Deployment {
  return {
    model: 'm',
    status: 'shifting',
    reason: '',
    next: 3,
    routes,
    spec: { replicas: 1, strategy: 'canary', canary: [10, 50], hold: '5m' },
    auto: true,
    moved_ms: 0,
    modify_index: 42,
    versions: [] as DeployedVersion[],
  } as Deployment
}

test('a canary goes from step to step, and then takes all', () => {
  const shares = [0, 10, 30, 50].map((percent) => nextShare(canary([{ version: 3, percent }])))
  expect(shares).toEqual([10, 50, 50, 100])
})

test('whoever answers most gives way to the new version', () => {
  const routes = [
    { version: 1, percent: 20 },
    { version: 2, percent: 70 },
    { version: 3, percent: 10 },
  ]
  expect(routesTo(canary(routes), 50)).toEqual([
    { version: 3, percent: 50 },
    { version: 2, percent: 50 },
  ])
})

test('a model becomes the default with a version that it has already', () => {
  const d = canary([{ version: 2, percent: 100 }])
  expect(defaultRequest(d)).toEqual({ version: 3, default: true, check_index: 42 })
  expect(defaultRequest({ ...d, next: 0 })).toEqual({ version: 2, default: true, check_index: 42 })
})

test('production and traffic go back in one write, where the replicas are still there', () => {
  const model = { name: 'm', versions: 3, production: 2, staging: 0, previous: 1 } as Model
  const live: Deployment = { ...canary([{ version: 2, percent: 100 }]), status: 'live', next: 0, previous: 1 }
  expect(rollbackOf(model, [{ ...live, model: 'other', modify_index: 7 }, live])).toEqual({
    path: '/v1/deployments/m/rollback',
    body: { check_index: 42 },
    traffic: 'Version 1 will serve all students again.',
  })
  const alone = { path: '/v1/models/m/rollback', body: {}, traffic: '' }
  expect(rollbackOf(model, [])).toEqual(alone)
  expect(rollbackOf(model, [{ ...live, status: 'ended', routes: null }])).toEqual(alone)
  const stays = { ...alone, traffic: 'Traffic does not change. You can move it on the Serving page.' }
  expect(rollbackOf(model, [{ ...live, previous: 0 }])).toEqual(stays)
  expect(rollbackOf(model, [{ ...live, next: 3 }])).toEqual(stays)
})

test('a rollback of the version that is being rolled out says that it cancels the rollout', () => {
  const model = { name: 'm', versions: 3, production: 3, staging: 0, previous: 2 } as Model
  const routes = [
    { version: 1, percent: 90 },
    { version: 3, percent: 10 },
  ]
  const cancelled = 'The rollout of version 3 will be cancelled'
  expect(rollbackOf(model, [canary(routes)]).traffic).toBe(
    `${cancelled}, and version 1 will serve all students.`,
  )
  expect(rollbackOf(model, [canary([])]).traffic).toBe(`${cancelled}, and no version will be serving.`)
})
