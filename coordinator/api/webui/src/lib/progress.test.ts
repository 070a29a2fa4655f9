import { expect, test } from 'vitest'
import { gridOf } from './class-grid'
import { latestAnswerMs, periodOf } from './period'
import { progressOf, type Standing } from './progress'

const counts = { answers: 10, correct: 5 }
const practised = { ...counts, status: 'learning', done: false, known: 0.5, streak: 0 }

// studentOf returns a student with one-letter skills, who needs help with those that are stuck.
function studentOf(student: string, stuckOn: string, others = ''): Standing {
  const entries = [...stuckOn, ...others].map((name) => [
    name,
    { ...practised, status: stuckOn.includes(name) ? 'stuck' : 'learning' },
  ])
  const skills = Object.fromEntries(entries)
  return {
    student,
    answers: 10,
    model: null,
    progress: { skills },
    work: { skills, total: counts, latest: counts, needs_help: [...stuckOn] },
  }
}

test.each([
  ['stuck', false, 'stuck'],
  ['stuck', true, 'stuck'],
  ['due for review', true, 'due for review'],
  ['learned', true, 'done'],
  ['learned', false, 'in progress'],
  ['learning', true, 'done'],
  ['learning', false, 'in progress'],
])('the status %s with done=%s is shown as %s', (status, done, want) => {
  const progress = { skills: { constructor: { ...practised, status, done } } }
  const [skill] = progressOf({ ...studentOf('ada', ''), progress }).skills
  expect(skill).toMatchObject({ state: want, period: { answers: 0 } })
})

test("a skill on which most students are stuck is only the class's problem", () => {
  const grid = gridOf([studentOf('ada', 'a'), studentOf('bob', 'ab'), studentOf('eve', '', 'ab')])
  expect(grid.toTeach.map((k) => k.name)).toEqual(['a'])
  expect(grid.students.map((s) => [s.student, ...s.helpWith.map((k) => k.name)])).toEqual([
    ['bob', 'b'],
    ['ada'],
    ['eve'],
  ])
})

test.each([
  [1, 0, 0],
  [2, 2, 0],
  [3, 6, 1],
  [3, 7, 0],
])(
  '%i stuck and %i other students give %i skills to teach again, and keep their lines',
  (stuck, others, want) => {
    const all = Array.from({ length: stuck + others }, (_, k) =>
      studentOf(`s${k}`, k < stuck ? 'a' : '', 'a'),
    )
    const grid = gridOf(all)
    expect(grid.toTeach).toHaveLength(want)
    expect(grid.students.filter((s) => s.helpWith.length > 0)).toHaveLength(stuck)
  },
)

test.each([
  [false, 1],
  [true, 0],
])('mostly wrong answers with done=%s give %i skills to teach again', (done, want) => {
  const skills = { a: { ...practised, done, answers: 3, correct: 1 } }
  const standing = {
    answers: 3,
    model: null,
    progress: { skills },
    work: { skills, total: counts, latest: counts },
  }
  expect(gridOf(['ada', 'bob', 'eve'].map((student) => ({ ...standing, student }))).toTeach).toHaveLength(
    want,
  )
})

test.each([
  [9, 9, ['b', 'c']],
  [5, 4, ['b', 'c']],
  [2, 2, []],
])(
  "with 0 of %i and 0 of %i beside a success and the class's problem, ada needs help with %j",
  (b, c, want) => {
    const skills = {
      a: { ...practised, status: 'stuck', answers: 20, correct: 0 },
      add: { ...practised, done: true, answers: 20, correct: 20 },
      b: { ...practised, answers: b, correct: 0 },
      c: { ...practised, answers: c, correct: 0 },
    }
    const work = { skills, total: counts, latest: counts, needs_help: ['a'] }
    const [first] = gridOf([
      { ...studentOf('ada', ''), progress: { skills }, work },
      studentOf('bob', 'a'),
    ]).students
    expect(first?.helpWith.map((k) => k.name)).toEqual(want)
  },
)

test('the default period is seven whole days, or the latest answers without dates', () => {
  const end = new Date(2027, 2, 3, 14).getTime()
  expect(periodOf(null, end, end)).toMatchObject({ work: new Date(2027, 1, 25).toISOString(), isPast: false })
  expect(periodOf('unknown', 0, end)).toMatchObject({ work: '100', isPast: false })
})

test('a period never ends in the future', () => {
  const student = {
    ...studentOf('ada', ''),
    progress: { skills: { a: { ...practised, last_time_us: 9_000 } } },
  }
  expect([5, 20].map((now) => latestAnswerMs([student], now))).toEqual([5, 9])
})
