import { expect, test } from 'vitest'
import { describeChecks } from './items'

test.each([
  [30, 0, '30 of 30 questions could be checked, and 0 have a finding.'],
  [5, 1, '5 of 30 questions could be checked, and 1 has a finding. A check needs answers from 20 students.'],
  [0, 0, '0 of 30 questions could be checked. A check needs answers from 20 students.'],
])('the summary of %i checked questions with %i findings', (checked, findings, text) => {
  expect(describeChecks({ reported: 30, checked, findings, min_students: 20 })).toBe(text)
})
