import { expect, test } from 'vitest'
import { formatIds, parseIds } from './class'

test('ids are read as they come from a spreadsheet', () => {
  const text = '\uFEFF"ada"\r\nbob, eve;joe\tMary Ann \n\n;;ada\n"Doe, ""J"""\t\u00A0007\ro"neil'
  expect(parseIds(text)).toEqual(['ada', 'bob', 'eve', 'joe', 'Mary Ann', 'Doe, "J"', '007', 'o"neil'])
  expect(parseIds(' \n,""')).toEqual([])
})

test('a list that is shown for editing is read as the same list', () => {
  const signs = ['a', ' ', '"', ',', ';', '\t', '\n', '\r', '\uFEFF']
  for (let n = 0; n < signs.length ** 5; n++) {
    const ids = parseIds([...n.toString(signs.length)].map((digit) => signs[Number(digit)]).join(''))
    const again = parseIds(formatIds(ids))
    if (again.join('|') !== ids.join('|')) expect(again).toEqual(ids)
  }
  expect(formatIds(['ada', 'Doe, J'])).toBe('ada\n"Doe, J"')
})
