import { expect, test } from 'vitest'
import type { Student } from '../lib/types'
import { stepsOf } from './student-history'
import { toRepeat } from './student-repeat'
import { evidenceOf, skillsOf, statusMeans } from './student-skills'

const plain: Student = {
  student: 'ada',
  masked: 'a',
  answers: 4,
  at: '',
  model: null,
  p: { add: 0.85, carry: 0.7, unmet: 0.2 },
  history: [
    { at: 3, time_us: 0, skill: 'add', correct: false, p: 0.6 },
    { at: 2, time_us: 0, skill: 'carry', correct: true, p: 0.9 },
    { at: 1, time_us: 0, skill: 'add', correct: true, p: 0.72 },
    { at: 0, time_us: 0, skill: 'carry', correct: true, p: 0.8 },
  ],
}
const ada: Student = {
  ...plain,
  mastery: {
    carry: { p: 0.9, status: 'learned', answers: 12, correct: 11 },
    add: { p: 0.6, status: 'learning', answers: 2, correct: 1 },
  },
}

test('each skill has a status and its evidence, the lowest chance first', () => {
  expect(skillsOf(ada).map((s) => [s.name, s.status, evidenceOf(s)])).toEqual([
    ['carry', 'learned', '11 of 12 correct'],
    ['add', 'learning', '1 of 2 correct'],
  ])
  expect(statusMeans(0.575)).toContain(' 57.5 % ')
  expect(statusMeans(undefined)).not.toContain('%')
  expect(statusMeans(undefined, true)).toContain('only after a long run')
})

test('without statuses, the practised skills that are not strong are repeated', () => {
  const names = (p: Student['p'] = {}) => toRepeat(skillsOf(plain), { p }).map((s) => s.name)
  expect(names(plain.p)).toEqual(['carry'])
  expect(names({ add: 0.75, carry: 0.5, unmet: 0.1 })).toEqual(['carry', 'add'])
})

test('the status decides what is repeated, whatever the chance is', () => {
  expect(toRepeat(skillsOf(ada), ada).map((s) => s.name)).toEqual(['add'])
})

test('a chance holds until the next answer on its skill', () => {
  expect(stepsOf(ada.history.toReversed(), 'add')).toEqual([null, 0.72, 0.72, 0.6])
})

test('a returning slow starter shows the run of correct answers and the length of the break', () => {
  const history = [3, 2, 1, 0].map((at) => ({ at, skill: 'add', correct: at > 0, time_us: 1e15 }))
  const back = { ...plain, history, mastery: { add: { p: 0.9, status: 'due for review' } } }
  expect(skillsOf(back).map((s) => evidenceOf(s, 1e12 + 42 * 86_400_000))).toEqual([
    '3 of 4 correct · the last 3 correct · last practised 6 weeks ago',
  ])
  expect(toRepeat(skillsOf(back), back)).toMatchObject([{ name: 'add', isDue: true }])
})
