import { expect, test } from 'vitest'
import type { Deployment, Model } from '../lib/types'
import { planRollback } from './model-rollback'

const registry = { path: '/v1/models/m/rollback', request: { version: 2 } }
const cancel = { path: '/v1/deployments/m/rollback', request: { check_index: 42 } }
const live = { model: 'm', modify_index: 42, routes: [{ version: 3, percent: 100 }] }
const canary = { ...live, next: 4, routes: [3, 4].map((version) => ({ version, percent: 50 })) }

test.each([
  ['the model is not deployed', 2, undefined, registry],
  ['a rollout has no traffic', 2, { ...live, next: 4 }, registry],
  ['a canary has traffic', 2, canary, cancel],
  ['the first production version has a canary', 0, canary, cancel],
  ['only one version was in production', 0, live, {}],
])('a rollback sends the right request if %s', (_, previous, deployment, want) => {
  const plan = planRollback({ name: 'm', production: 3, previous } as Model, deployment as Deployment)
  expect({ path: plan?.path, request: plan?.request }).toEqual(want)
})
