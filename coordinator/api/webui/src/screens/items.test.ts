import { expect, test } from 'vitest'
import { filterItems } from './items'

test('the search matches IDs and skill names, within the chosen skill', () => {
  const items = [
    { item: 'Q1', skill: '1' },
    { item: 'q12', skill: '2' },
    { item: 'q3', skill: '2' },
  ]
  const nameOf = (skill: string) => (skill === '2' ? 'Ratios' : skill)
  const find = (search: string, skill = '') =>
    filterItems(items, { search, skill }, nameOf).map((i) => i.item)
  expect(find(' q1')).toEqual(['Q1', 'q12'])
  expect(find('ratio')).toEqual(['q12', 'q3'])
  expect(find('q1', '2')).toEqual(['q12'])
})
