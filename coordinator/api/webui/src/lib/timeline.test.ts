import { expect, test } from 'vitest'
import { describeUsage, timelineOf } from './timeline'

const finished = { started_ms: 1_000, ended_ms: 2_000 }
const running = { started_ms: 3_000, ended_ms: 0 }
const pending = { started_ms: 0, ended_ms: 0 }

test('a timeline reaches from the first start to now, and ignores pending stages', () => {
  const place = timelineOf([finished, running, pending], 5_000)
  expect(place(finished)).toEqual({ left: 0, width: 25 })
  expect(place(running)).toEqual({ left: 50, width: 50 })
})

test('a clock that lags gives no bar a negative width', () => {
  const place = timelineOf([finished, running], 2_500)
  expect(place(running)).toEqual({ left: 100, width: 0 })
})

test('only estimated usage has a tilde', () => {
  const usage = { cpu_ms: 12_000, peak_memory_bytes: 2 ** 30 }
  expect(describeUsage(usage)).toBe('CPU 12 s · 1.0 GiB')
  expect(describeUsage({ ...usage, partial: true })).toBe('CPU ~12 s · ~1.0 GiB')
  expect(describeUsage({ ...usage, estimated: true, peak_memory_bytes: 0 })).toBe('CPU ~12 s')
})
