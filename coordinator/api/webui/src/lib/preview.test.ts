import { expect, test } from 'vitest'
import { binaryFile, imageTypeOf, maxColumns, maxRows, previewText } from './preview'

const preview = (path: string, text: string, truncated = false) =>
  previewText(path, new TextEncoder().encode(text), truncated)

test('CSV has quoted delimiters, quotes and line breaks, and rows of any length', () => {
  expect(preview('a.CSV', '\ufeffa,b\r\n"x,""y""\nz",5"\r\n\r\n1\n1,2,3')).toEqual({
    kind: 'table',
    columns: ['a', 'b', ''],
    rows: [
      ['x,"y"\nz', '5"', ''],
      ['1', '', ''],
      ['1', '2', '3'],
    ],
    truncated: false,
  })
})

test.each([
  ['a.csv', 'a,b\n1,]\n2,"x\n'],
  ['a.tsv', 'a\tb\n1\t]\n2\t3'],
  ['a.json', '{"columns":["a","b"],"data":[[1,"]"],[2,"\\"]'],
])('the row that was cut is left out of %s', (path, text) => {
  expect(preview(path, text, true)).toEqual({
    kind: 'table',
    columns: ['a', 'b'],
    rows: [['1', ']']],
    truncated: true,
  })
})

test('a logged table has cells of any type', () => {
  const text = '{"columns":[0,"b","c"],"data":[[null,{"k":[1]},{"type":"image","filepath":"i/a.png"}]]}'
  expect(preview('t.json', text)).toMatchObject({
    columns: ['0', 'b', 'c'],
    rows: [['', '{"k":[1]}', 'i/a.png']],
  })
})

test.each(['{"a":1}', 'null', '{"columns":["a"],"data":[1]}', '{', ''])('the JSON %j is text', (text) => {
  expect(preview('t.json', text)).toEqual({ kind: 'text', text, truncated: false })
})

test('a table is limited in rows and columns', () => {
  const got = preview('t.csv', `${'1,'.repeat(maxColumns)}1\n`.repeat(maxRows + 2))
  expect(got.kind === 'table' && [got.rows.length, got.columns.length, got.truncated]).toEqual([
    maxRows,
    maxColumns,
    true,
  ])
})

test('binary content has no preview, and a character that was cut is dropped', () => {
  expect(preview('weights', 'a\0b')).toBe(binaryFile)
  expect(previewText('a.txt', new Uint8Array([97, 0xc3]), true)).toMatchObject({ text: 'a' })
  expect(imageTypeOf('a.constructor')).toBeUndefined()
})
