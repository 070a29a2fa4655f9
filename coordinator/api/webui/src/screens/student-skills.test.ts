import { expect, test } from 'vitest'
import { stepsOf } from './student-history'
import { explainLearned } from './student-skills'

test('the meaning of learned names the target only if the data supports it', () => {
  const unsupported = { add: { p: 0.9, mastered: 'the data support no promise' } }
  expect(explainLearned({ mastered_right: 0.575 })).toContain(' 57.5 % ')
  expect(explainLearned({})).not.toContain('%')
  expect(explainLearned({ mastered_right: 0.99, mastery: unsupported })).toContain('a long run')
})

test('a line holds its chance until the next answer on its skill, and ends at the current chance', () => {
  const answers = [
    { at: 0, time_us: 0, skill: 'carry', correct: true, p: 0.8 },
    { at: 1, time_us: 0, skill: 'add', correct: true, p: 0.72 },
    { at: 2, time_us: 0, skill: 'carry', correct: true, p: 0.9 },
    { at: 3, time_us: 0, skill: 'add+halve', skills: ['halve', 'add'], correct: false, p: 0.83 },
  ]
  expect(stepsOf(answers, { name: 'add', p: 0.61 })).toEqual([null, 0.72, 0.72, 0.83, 0.61])
})
