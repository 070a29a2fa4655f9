// How the rows of a table are sorted by what a column has.

export type Sortable = string | number | undefined

const byText = new Intl.Collator('en', { numeric: true })

// compareValues compares two values: numbers come before texts.
function compareValues(a: string | number, b: string | number): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b
  if (typeof a === typeof b) return byText.compare(String(a), String(b))
  return typeof a === 'number' ? -1 : 1
}

// sortRows returns the rows in the order of their values, the greatest first if falling. Rows without a value come last
// in both directions, and equal ones stay as they were.
export function sortRows<T>(rows: T[], value: (row: T) => Sortable, falling: boolean): T[] {
  const known = rows.flatMap((row) => {
    const v = value(row)
    return v === undefined ? [] : [{ row, v }]
  })
  known.sort((a, b) => (falling ? compareValues(b.v, a.v) : compareValues(a.v, b.v)))
  return [...known.map((k) => k.row), ...rows.filter((row) => value(row) === undefined)]
}
