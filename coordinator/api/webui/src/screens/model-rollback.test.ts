import { expect, test, vi } from 'vitest'
import { read, write } from '../lib/api'
import type { Model } from '../lib/types'
import { rollBackModel } from './model-rollback'

vi.mock('../lib/api', () => ({
  path: (...parts: string[]) => `/v1/${parts.join('/')}`,
  read: vi.fn(),
  write: vi.fn(),
}))

const named = { version: 2, reason: 'bad' }
const registry = ['/v1/models/m/rollback', named]
const traffic = ['/v1/deployments/m/rollback', named]
const cancel = ['/v1/deployments/m/rollback', { reason: 'bad', check_index: 42 }]
const serving = (version: number) => ({ model: 'm', modify_index: 42, routes: [{ version, percent: 100 }] })

test.each([
  ['the model is not deployed', [], [registry]],
  ['the traffic has moved', [serving(2)], [registry]],
  ['the replicas are starting', [{ ...serving(3), next: 2, returning: 'bad' }], [registry]],
  ['an old leader has left the traffic', [serving(3)], [registry, traffic]],
  ['an old leader has left a rollout', [{ ...serving(3), next: 4 }], [registry, cancel, traffic]],
])('a rollback names its version if %s', async (_, deployments, requests) => {
  vi.mocked(write).mockClear()
  vi.mocked(read).mockResolvedValue({ value: deployments, index: 1 })
  await rollBackModel({ name: 'm', production: 3, previous: 2 } as Model, 'bad')
  expect(vi.mocked(write).mock.calls).toEqual(requests)
})
