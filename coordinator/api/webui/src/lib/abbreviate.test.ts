import { expect, test } from 'vitest'
import { abbreviateHeader, abbreviateIds, distinctPartOf } from './abbreviate'

test.each([
  { ids: ['ada', 'a-name-of-20-letters'], want: ['ada', 'a-name-of-20-letters'] },
  { ids: ['0a1b2c3d-0000-0000-7777', '9f8e7d6c-0000-0000-7777'], want: ['0a1b2c3d…7777', '9f8e7d6c…7777'] },
  {
    ids: ['district-north-anna@example.org', 'district-north-bert@example.org'],
    want: ['district…anna….org', 'district…bert….org'],
  },
  { ids: ['x'.repeat(30), 'x'.repeat(40)], want: ['xxxxxxxx…xxxx', 'xxxxxxxx…xxxx…xxxx'] },
])('abbreviateIds tells $ids apart', ({ ids, want }) => {
  expect(ids.map(abbreviateIds(ids))).toEqual(want)
})

test('abbreviateHeader omits shared words only if they hide the difference', () => {
  const names = [
    'Solve a system of equations by graphing',
    'Solve a system of equations by elimination',
    'Solve a quadratic equation with the formula',
  ]
  expect(names.map((name) => abbreviateHeader(name, names))).toEqual([
    'Solve …system …graphing',
    'Solve …system …elimination',
    names[2],
  ])
})

test('distinctPartOf finds a difference in the middle', () => {
  const name = 'convert_between_the_units_of_area_in_word_problems_with_steps'
  expect(distinctPartOf(name, [name.replace('area', 'mass')])).toBe('…area_in_word_problems_w…')
  expect(distinctPartOf(name, ['add_fractions'])).toBeUndefined()
})
