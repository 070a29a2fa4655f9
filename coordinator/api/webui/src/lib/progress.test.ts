import { expect, test } from 'vitest'
import { gridOf, needingHelp } from './class'
import { due, focusOf, progressOf, recencyOf, type Standing, suggestionOf, tallyOf } from './progress'

type Shown = [status: string, correct: number, answers: number]

function standing(student: string, shown: Record<string, Shown>, more = {}): Standing {
  const entries = Object.entries(shown)
  const skills = entries.map(([name, [status, correct, answers]]) => [
    name,
    { status, correct, answers, streak: 2, last_time_us: 1e15 },
  ])
  const p = Object.fromEntries(entries.map(([name, [status]]) => [name, status === 'learned' ? 0.7 : 0.88]))
  return { student, answers: 30, model: null, p, progress: { skills: Object.fromEntries(skills), ...more } }
}

const names = (all: { name: string }[]) => all.map((k) => k.name)

const mixed = standing('a', {
  add: ['learned', 9, 10],
  once: ['learning', 0, 1],
  carry: ['learning', 1, 9],
  halve: [due, 8, 8],
  divide: ['stuck', 4, 15],
})

test('skills are ranked by status and answers, whatever the chance is', () => {
  const { skills } = progressOf(mixed)
  expect(names(skills)).toEqual(['divide', 'halve', 'carry', 'once', 'add'])
  expect(tallyOf(skills)).toBe('1 stuck, 1 due for review, 2 learning, 1 learned')
})

test('the suggested skill fits the headline', () => {
  const isStuck = progressOf(mixed)
  expect(focusOf(isStuck).kind).toBe('help')
  expect(suggestionOf(isStuck, 'new')).toBe('divide')
  const back = standing('b', { add: [due, 5, 6], halve: [due, 8, 8] })
  for (const [next, want] of Object.entries({ halve: 'halve', new: 'add' })) {
    const isBack = progressOf({ ...back, next: { skill: next, p: 0.7 } })
    expect([suggestionOf(isBack, next), isBack.skills[0]?.name]).toEqual([want, want])
  }
  const isLearning = progressOf(standing('c', { add: ['learned', 6, 6], carry: ['learning', 3, 3] }))
  expect(['new', 'add'].map((next) => suggestionOf(isLearning, next))).toEqual(['carry', 'carry'])
  expect(suggestionOf(progressOf(standing('d', { add: ['learned', 6, 6] })), 'new')).toBe('new')
})

test('only stuck and struggling students need help', () => {
  const struggle = { answers: 20, correct: 5, skills: ['add', 'carry'] }
  const grid = gridOf([
    standing('slow', { add: ['learning', 4, 12] }),
    standing('back', { add: [due, 8, 8] }),
    mixed,
    standing('guess', { add: ['learning', 2, 8], carry: ['learning', 1, 8] }, { struggle }),
  ])
  expect(needingHelp(grid).map((s) => [s.student, names(s.helpWith)])).toEqual([
    ['guess', ['carry', 'add']],
    ['a', ['divide']],
  ])
})

test('the skills on which most students are stuck come first, and rarely practised skills last', () => {
  const grid = gridOf([
    standing('a', {
      add: ['learning', 1, 4],
      carry: ['stuck', 5, 12],
      constructor: ['learning', 0, 5] as Shown,
    }),
    ...['b', 'c', 'd'].map((id) => standing(id, { add: ['learning', 1, 4], carry: ['learned', 9, 9] })),
    { student: 'nobody', answers: 0, model: null },
  ])
  expect(names(grid.skills)).toEqual(['carry', 'add', 'constructor'])
  expect(grid.students).toHaveLength(4)
})

test('a break is mentioned only if the model uses times', () => {
  const describe = (more: object) =>
    progressOf(standing('a', { add: ['learned', 3, 4] }, more)).skills.map((k) =>
      recencyOf(k, 1e12 + 42 * 86_400_000),
    )
  expect(describe({})).toEqual(['the last 2 correct · last practised 6 weeks ago'])
  expect(describe({ timeless: true })).toEqual(['the last 2 correct'])
})

test('a chance after too long a break is uncertain', () => {
  const { skills } = progressOf({ ...mixed, beyond_data_skills: ['halve'] })
  expect(names(skills.filter((k) => k.isUncertain))).toEqual(['halve'])
})

test('a response without progress still gives statuses', () => {
  const mastery = { add: { p: 0.2, status: 'learning', answers: 12 } }
  const { skills } = progressOf({ student: 'a', answers: 12, model: null, mastery, stuck: ['add'] })
  expect(skills).toMatchObject([{ status: 'stuck', right: 0, answers: 12 }])
})
