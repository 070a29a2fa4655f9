import { expect, test } from 'vitest'
import type { DeployedVersion, Deployment, Route } from '../lib/types'
import { defaultRequest, nextShare, routesTo } from './deploy-actions'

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
