import { expect, test } from 'vitest'
import { seriesOf, splitLabel } from './traffic'

test('an idle interval has no latency, and the newest move is on the axis', () => {
  const points = [
    { time_ms: 10_000, requests: 50, errors: 5, p99_ms: 3 },
    { time_ms: 20_000, requests: 0, errors: 0 },
  ]
  const moves = [{ time_ms: 38_000, routes: [] }]
  expect(seriesOf({ since_ms: 10_000, interval_ms: 10_000, points, moves })).toEqual({
    x: [10, 15, 25, 38],
    requests: [null, 5, 0, null],
    errors: [null, 0.5, 0, null],
    latency: [null, 3, null, null],
  })
})

test.each([
  [[90, 10], '@2: 10 %'],
  [[100, 0], '@1: 100 %'],
  [[], 'no traffic'],
])('the split %j is labelled %s', (percents, want) => {
  const routes = percents.map((percent, k) => ({ version: k + 1, percent }))
  expect(splitLabel(routes)).toBe(want)
})
