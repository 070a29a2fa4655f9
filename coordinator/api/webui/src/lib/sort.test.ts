import { expect, test } from 'vitest'
import { type Sortable, sortRows } from './sort'

test('rows are sorted by number or text, those without a value last', () => {
  const sorted = (rows: Sortable[], falling: boolean) => sortRows(rows, (v) => v, falling)
  expect(sorted([0.1, undefined, 3, 0.02], false)).toEqual([0.02, 0.1, 3, undefined])
  expect(sorted([0.1, undefined, 3, 0.02], true)).toEqual([3, 0.1, 0.02, undefined])
  expect(sorted(['run-10', 'run-9', 200], false)).toEqual([200, 'run-9', 'run-10'])
})

test('equal rows stay in their order', () => {
  const rows = [
    { id: 'a', v: 1 },
    { id: 'b', v: 1 },
  ]
  for (const falling of [true, false]) expect(sortRows(rows, (r) => r.v, falling)).toEqual(rows)
})
