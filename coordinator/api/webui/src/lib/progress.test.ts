import { expect, test } from 'vitest'
import { gridOf, needingHelp } from './class'
import {
  detailsOf,
  done,
  due,
  inProgress,
  knownOf,
  learned,
  progressOf,
  type Standing,
  tallyOf,
} from './progress'
import type { Schemas } from './types'

type Shown = Partial<Schemas['SkillProgress']>

function standing(student: string, shown: Record<string, Shown>, more = {}): Standing {
  const usual = {
    done: false,
    known: 0.5,
    status: 'learning',
    correct: 2,
    answers: 4,
    streak: 2,
    last_time_us: 1e15,
  }
  const skills = Object.fromEntries(Object.entries(shown).map(([name, k]) => [name, { ...usual, ...k }]))
  return { student, answers: 30, model: null, progress: { skills, ...more } }
}

const names = (all: { name: string }[]) => all.map((k) => k.name)

const mixed = {
  ...standing('a', {
    add: { done: true, status: 'learned' },
    count: { done: true },
    once: { known: 0.6 },
    carry: { known: 0.2 },
    double: { done: true, known: 0.4 },
    halve: { done: true, known: 0.7 },
    divide: { status: 'stuck' },
  }),
  p: { once: 0.1, carry: 0.9 },
  reviews: ['halve', 'double'],
}

test('skills are ranked by progress, and reviews keep the order of the API', () => {
  const { skills } = progressOf(mixed)
  expect(names(skills)).toEqual(['divide', 'halve', 'double', 'carry', 'once', 'count', 'add'])
  expect(tallyOf(skills)).toBe('1 stuck, 2 in progress, 4 done (1 learned, 2 due for review)')
})

test.each([
  [{ done: true, status: 'learning' }, [], done],
  [{ done: true, status: 'learned' }, [], learned],
  [{ done: false, status: 'learned', known: 0.99 }, [], inProgress],
  [{ done: true, status: 'due for review' }, [], done],
  [{ done: true, status: 'learned' }, ['add'], due],
])('a model only confirms progress: %j with the reviews %j is "%s"', (add, reviews, status) => {
  expect(progressOf({ ...standing('a', { add }), reviews }).skills).toMatchObject([{ status }])
})

test('known is not rounded up to the threshold', () => {
  expect([0.949, 0.95].map((known) => knownOf({ known }))).toEqual(['94 %', '95 %'])
})

test('only stuck and struggling students need help', () => {
  const struggle = { answers: 20, correct: 5, skills: ['add', 'carry'] }
  const grid = gridOf([
    standing('slow', { add: { known: 0.2 } }),
    { ...standing('back', { add: { done: true } }), reviews: ['add'] },
    mixed,
    standing('guess', { add: { known: 0.3 }, carry: { known: 0.2 } }, { struggle }),
  ])
  expect(needingHelp(grid).map((s) => [s.student, names(s.helpWith)])).toEqual([
    ['guess', ['carry', 'add']],
    ['a', ['divide']],
  ])
})

test('the skills on which most students are stuck come first, and rarely practised skills last', () => {
  const grid = gridOf([
    standing('a', { add: { correct: 1 }, carry: { status: 'stuck' }, constructor: { correct: 0 } }),
    ...['b', 'c', 'd'].map((id) => standing(id, { add: { correct: 1 }, carry: { done: true, correct: 4 } })),
    { student: 'nobody', answers: 0, model: null },
  ])
  expect(names(grid.skills)).toEqual(['carry', 'add', 'constructor'])
  expect(grid.students).toHaveLength(4)
})

test('the details mention retries, and a break if the answers have times', () => {
  const describe = (add: Shown) =>
    progressOf(standing('a', { add })).skills.map((k) => detailsOf(k, 1e12 + 42 * 86_400_000))
  expect(describe({})).toEqual(['the last 2 correct · last practised 6 weeks ago'])
  expect(describe({ last_time_us: 0, retries: 2 })).toEqual(['2 answers were retries · the last 2 correct'])
})

test('a chance after too long a break is uncertain', () => {
  const { skills } = progressOf({ ...mixed, beyond_data_skills: ['halve'] })
  expect(names(skills.filter((k) => k.isUncertain))).toEqual(['halve'])
})

test('a response without progress still gives statuses', () => {
  const mastery = { add: { p: 0.2, status: 'learning', answers: 12 }, carry: { p: 0.9, status: 'learned' } }
  const { skills } = progressOf({ student: 'a', answers: 12, model: null, mastery, stuck: ['add'] })
  expect(skills).toMatchObject([{ status: 'stuck', right: 0, answers: 12 }, { status: learned }])
})
