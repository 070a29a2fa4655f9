import { expect, test } from 'vitest'
import { quoteShell } from './command'
import { link, parseRoute } from './route'
import { may, mayChange } from './session'
import type { WhoAmI } from './types'

test('a link leads to what it was made of', () => {
  const parts = ['students', 'a/b?c#d%', '<b>']
  const route = parseRoute(
    link(parts, [
      ['job', 'a&b'],
      ['job', 'c=?'],
    ]),
  )
  expect(route.parts).toEqual(parts)
  expect(route.query.getAll('job')).toEqual(['a&b', 'c=?'])
  expect(parseRoute('').parts).toEqual([])
  expect(parseRoute('#/jobs/%zz').parts).toEqual(['jobs', '%zz'])
})

test("the links that MLflow's client prints lead to its runs", () => {
  expect(parseRoute('#/experiments/1/runs/abc').parts).toEqual(['runs', 'abc'])
  const { parts, query } = parseRoute('#/experiments/7')
  expect(link(parts, [...query])).toBe('#/runs?experiment=7')
})

test('roles include those that may do less', () => {
  expect(
    may({ name: '', role: 'admin' }, 'operator') &&
      may({ name: '', role: 'operator' }, 'viewer') &&
      may({ name: '', role: 'viewer' }, 'viewer'),
  ).toBe(true)
  expect(
    may({ name: '', role: 'viewer' }, 'operator') ||
      may({ name: '', role: 'app' }, 'viewer') ||
      may({ name: '', role: 'node' }, 'viewer'),
  ).toBe(false)
})

test('a researcher is a viewer who may change own register-only jobs', () => {
  const ben: WhoAmI = { name: 'ben', role: 'researcher' }
  const own = { owner: 'ben', register_only: true }
  const roles = ['viewer', 'researcher', 'teacher', 'operator'] as const
  expect(roles.filter((role) => may(ben, role))).toEqual(['viewer', 'researcher'])
  expect(mayChange(ben, own)).toBe(true)
  expect(mayChange(ben, { ...own, owner: 'ann' })).toBe(false)
  expect(mayChange(ben, { owner: 'ben' })).toBe(false)
  expect(mayChange({ name: 'ben', role: 'viewer' }, own)).toBe(false)
  expect(mayChange({ name: 'ann', role: 'operator' }, own)).toBe(true)
})

test('a shell takes a quoted text as one word', () => {
  expect(quoteShell("a'$(b)")).toBe("'a'\\''$(b)'")
})
