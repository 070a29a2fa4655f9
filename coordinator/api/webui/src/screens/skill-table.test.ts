import { expect, test } from 'vitest'
import type { SkillMeasures } from '../lib/types'
import { caughtAt } from './roc'
import { sortSkills } from './skill-table'

const skills: SkillMeasures[] = [
  { skill: 'Add 10', answers: 50, right: 0.5, auc: { candidate: 0.8, baseline: 0.5 } },
  { skill: 'Add 2', answers: 50, right: 0.5, auc: { candidate: 0.6, baseline: 0.7 } },
  { skill: 'Roots', answers: 90, right: 1 },
]

test('skills are found by a part of their name, and sorted', () => {
  const names = (...order: Parameters<typeof sortSkills>) => sortSkills(...order).map((s) => s.skill)
  expect(names(skills, '', 'answers')).toEqual(['Roots', 'Add 2', 'Add 10'])
  expect(names(skills, '', 'gain')).toEqual(['Add 2', 'Add 10', 'Roots'])
  expect(names(skills, ' add', 'name')).toEqual(['Add 2', 'Add 10'])
})

test('a curve is read between its points', () => {
  const curve = [
    { fpr: 0, tpr: 0 },
    { fpr: 0, tpr: 0.2 },
    { fpr: 0.5, tpr: 0.8 },
    { fpr: 1, tpr: 1 },
  ]
  expect(caughtAt(curve, 0)).toBe(0)
  expect(caughtAt(curve, 0.25)).toBeCloseTo(0.5)
  expect(caughtAt(curve, 1)).toBe(1)
})
