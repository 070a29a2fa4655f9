import { expect, test } from 'vitest'
import { outcomeOf } from './mastery-target'

test('a mastery target passes only if it has a threshold and the test reaches it', () => {
  const met = { right: 0.85, from: [0, 0.8], test_students: 9, test_answers: 100, test_correct: 85 }
  const all = [met, { ...met, test_correct: 84 }, { ...met, test_answers: 0 }, { ...met, from: [0, 0] }]
  expect(all.map((m) => outcomeOf(m).state)).toEqual(['passed', 'warned', 'warned', 'warned'])
})
