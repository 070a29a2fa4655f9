import { expect, test } from 'vitest'
import { gainsOf } from './baselines'
import type { Evaluation } from './types'

const logistic = { auc: 0.8 }
const interval = '(95 % CI: +10.00 % to +30.00 %)'

test.each([
  [{ logistic }, '+5.00 % against the logistic regression'],
  [
    { logistic, baseline_weights: 'w' },
    `+5.00 % against the logistic regression, +20.00 % against production ${interval}`,
  ],
  [{ logistic, baseline_weights: 'w', overlap: { compared: 0 } }, '+5.00 % against the logistic regression'],
  [{}, `+20.00 % against the per-skill mean ${interval}`],
  [{ students: 10 }, `+20.00 % against the per-skill mean ${interval}`],
  [{ students: 9 }, '+20.00 % against the per-skill mean'],
])('gains lead with the logistic regression: %j', (fields, want) => {
  const e = { of: { auc: 0.84 }, gain: 0.2, gain_low: 0.1, gain_high: 0.3, ...fields }
  expect(gainsOf(e as Evaluation)).toBe(want)
})
