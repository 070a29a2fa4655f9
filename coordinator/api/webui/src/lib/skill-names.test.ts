import { expect, test } from 'vitest'
import { namerOf } from './skill-names'

test.each([
  ['1+4', 'Sums + Ratios'],
  ['1+9', 'Sums + 9'],
  ['8+9', '8+9'],
  ['4+5', 'Scale drawings'],
  ['1++', '1++'],
  ['constructor', 'constructor'],
])('the skill %s is named %s', (skill, want) => {
  expect(namerOf({ 1: 'Sums', 4: 'Ratios', '4+5': 'Scale drawings' })(skill)).toBe(want)
})
