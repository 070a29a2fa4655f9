import { expect, test } from 'vitest'
import { gpuRows } from './gpus'
import type { Node } from './types'

const l4 = { name: 'L4', memory_mb: 24_576 }
const worker = (more: object) =>
  ({ id: 'w', gpus: [l4, l4], resources: { gpus: [100, 100] }, used: { gpus: [0, 25] }, ...more }) as Node

test('each GPU has its own readings', () => {
  const use = { utilization_percent: 87, memory_bytes: 6 * 2 ** 30, temperature_celsius: 71 }
  const rows = gpuRows(worker({ gpu_use: [{}, use] }))
  expect(rows[1]).toEqual({
    id: 'w, GPU 1',
    detail: 'L4',
    allocated: { share: 0.25, label: '25 %' },
    utilization: { share: 0.87, label: '87 %' },
    memory: { share: 0.25, label: '6.0 GiB of 24.0 GiB' },
    temperature: '71 °C',
  })
})

test('a reading of zero differs from an absent reading', () => {
  const [idle, unread] = gpuRows(worker({ gpu_use: [{ utilization_percent: 0, memory_bytes: 0 }] }))
  expect(idle?.utilization?.label).toBe('0 %')
  expect(idle?.memory?.label).toBe('0 MiB of 24.0 GiB')
  expect(unread).toMatchObject({ utilization: undefined, memory: undefined, temperature: undefined })
})

test('a suspended GPU shows its fault', () => {
  const [row] = gpuRows(worker({ gpus: [{ ...l4, fault: 'it cannot be opened' }], resources: {} }))
  expect(row?.detail).toBe('L4, suspended: it cannot be opened')
})
