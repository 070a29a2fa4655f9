import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'
import { five, sendFive, stuckOn } from './five-students'
import { findLayoutErrors, widths } from './layout'
import { classHash, topics, writeSchoolLog } from './school'

let cluster: Cluster
let browser: Browser
let page: Page
let ids: string[]

function train(name: string, data: string, more: string): void {
  const settings =
    'model: {kind: rekt, hidden: 32}\ntrain: {epochs: 6, lr: 0.01}\ngates: {auc: 0.5, accuracy: 0.5}'
  cluster.runJob(`name: ${name}\nkind: pipeline\n${data}\n${settings}\n${more}\n`)
}

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  const more = 'mastered: {right: 0.85}\nregister: {model: maths, promote: true}\ndeploy: {replicas: 1}'
  train('maths', writeSchoolLog(cluster, topics), more)
  ids = await sendFive(cluster, 'maths')
  page = await browser.newPage({ bypassCSP: true, locale: 'en-US' }) // for axe-core
}, 120_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

async function show(hash: string, heading: string): Promise<void> {
  await page.goto(`${cluster.url}/#/${hash}`)
  await awaitScreen(page, heading)
}

const table = (name: string) => page.getByRole('table', { name, exact: true })
const rowOf = (name: string, header: string) => table(name).getByRole('row').filter({ hasText: header })
const studentsIn = (name: string) => table(name).getByRole('rowheader').allInnerTexts()
const headline = () => page.locator('.takeaway h2').innerText()

test('only the stuck and the guessing student need help, and the returning student needs a review', async () => {
  await show(classHash(ids), 'Class')
  expect(await headline()).toBe(`2 of 5 students need help: ${five.guessing}, ${five.stuck}`)
  expect(await studentsIn('Needs help')).toEqual([five.guessing, five.stuck])
  expect(await rowOf('Needs help', five.stuck).innerText()).toContain(`Stuck on ${stuckOn}: 2 of 15 correct`)
  expect(await rowOf('Needs help', five.guessing).innerText()).toContain(
    'of the last 20 first tries are correct',
  )
  expect(await studentsIn('Due for review')).toEqual([five.back])
  expect(await table('Students by skill').locator('td.bad').allInnerTexts()).toEqual(['! 17 %'])
  await expectAccessible(page)
})

test.each([
  [five.strong, '4 of 4 practised skills done'],
  [five.slowStarter, '4 of 4 practised skills done'],
  [five.stuck, '3 of 4 practised skills done · needs help with 1 skill'],
  [five.guessing, '0 of 4 practised skills done · needs help with 4 skills'],
  [five.back, '4 of 4 practised skills done'],
])('the screen of %s agrees with the class and with the API', async (id, expected) => {
  const { next } = await (await fetch(`${cluster.url}/v1/students/${id}`)).json()
  await show(classHash(ids), 'Class')
  const cells = await rowOf('Students by skill', id).locator('td[title]').all()
  const inClass = await Promise.all(cells.map((cell) => cell.getAttribute('title')))
  const suggested = await rowOf('Suggested next', id).getByRole('cell').innerText()
  expect(suggested).toContain(`${next.skill} (`)

  await show(`students/${id}`, `Student ${id}`)
  expect(await headline()).toBe(expected)
  const skillRows = await table('Skills').locator('tbody tr').all()
  const rows = await Promise.all(skillRows.map((row) => row.locator('th, td').allInnerTexts()))
  const inTable = rows.map(
    ([, status, known, right]) => `${status?.replace(/^\S+\s/, '')}: known ${known}, ${right} correct`,
  )
  expect(inTable.sort()).toEqual(inClass.sort())

  const legend = () => page.locator('.u-legend .u-value').allInnerTexts()
  const chances = rows.slice(0, 3).map((row) => row[4]?.replace(' uncertain', ''))
  await expect.poll(legend).toEqual(['now', ...chances])

  await page.getByText(`Suggested next: ${suggested}`).waitFor()
  for (const width of widths) {
    await page.setViewportSize({ width, height: 900 })
    await expect.poll(() => findLayoutErrors(page)).toEqual([])
  }
})

test('the job and model screens show the mastery target and its test result', async () => {
  const { mastered } = (await (await fetch(`${cluster.url}/v1/jobs/maths`)).json()).result
  const tested = ((100 * mastered.test_correct) / mastered.test_answers).toFixed(1)
  for (const hash of ['jobs/maths', 'models/maths', 'models/maths/1']) {
    await show(hash, 'maths')
    await page.getByText('85.0 % target').waitFor()
    await page.getByText(`${tested} % in the test`).waitFor()
  }
})

// trainWithoutTimes registers a model from the same answers, with numbers for times and IDs for skills.
function trainWithoutTimes(): void {
  const [, ...rows] = readFileSync(join(cluster.folder, 'school.csv'), 'utf8').trim().split('\n')
  const ordered = rows.map((row, k) => {
    const [student, skill = '', item, correct] = row.split(',')
    return [student, `k${topics.indexOf(skill)}`, skill, item, correct, k].join(',')
  })
  const head = 'user_id,skill_id,name,problem_id,correct,order_id'
  writeFileSync(join(cluster.folder, 'ordered.csv'), [head, ...ordered, ''].join('\n'))
  train('ordered', 'data: {events: ordered.csv, columns: {skill_name: name}}', 'register: {model: ordered}')
}

test('AUC by skill has the names of a model that is not deployed', async () => {
  trainWithoutTimes()
  for (const hash of ['jobs/ordered', 'models/ordered/1']) {
    await show(hash, 'ordered')
    await page
      .getByRole('table', { name: /by skill$/ })
      .getByText(stuckOn)
      .waitFor()
  }
})

test('with a model that ignores times, a forecast has progress but no chances', async () => {
  cluster.run('deploy', 'start', 'ordered@1')
  const attempts = [0, 1, 2, 3].map((n) => ({
    id: `ordered-${n}`,
    skill: 'k0',
    correct: true,
    time_us: (Date.now() - 70 * 86_400_000 + n * 60_000) * 1_000,
  }))
  await fetch(`${cluster.url}/v1/students/s-60/attempts?model=ordered`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ attempts }),
  })
  const at = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10)
  await show(`students/s-60?model=ordered&at=${at}`, 'Student s-60')
  const heads = (await table('Skills').getByRole('columnheader').allInnerTexts()).join()
  expect(heads).toMatch(/Known on .*,Chance now$/)
  expect(await table('Skills').innerText()).toContain('last practised 10 weeks ago')
})
