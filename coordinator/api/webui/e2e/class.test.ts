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
const headline = () => page.locator('.takeaway h2').first().innerText()

test('only the stuck and the guessing student need help, and the returning student needs a review', async () => {
  await show(classHash(ids), 'Class')
  expect(await headline()).toBe('2 of 5 students need help today')
  expect(await studentsIn('Needs help')).toEqual([five.guessing, five.stuck])
  expect(await rowOf('Needs help', five.stuck).textContent()).toContain(`${stuckOn} (2 of 15 correct)`)
  expect(await rowOf('Needs help', five.guessing).innerText()).toContain('of 20 correct')
  expect(await studentsIn('Due for review')).toEqual([five.back])
  expect(await table('Students by skill').locator('td.bad').allInnerTexts()).toEqual(['! 2/15'])
  await expectAccessible(page)
})

test.each([
  [five.strong, 'On track', 4],
  [five.slowStarter, 'On track', 4],
  [five.stuck, `Needs help with ${stuckOn}`, 3],
  [five.guessing, 'Needs help with', 0],
  [five.back, 'On track', 4],
])('the screen of %s agrees with the class and with the API', async (id, verdict, done) => {
  const { next } = await (await fetch(`${cluster.url}/v1/students/${id}`)).json()
  await show(`${classHash(ids)}&period=all`, 'Class')
  const cells = rowOf('Students by skill', id).locator('td[title]')
  await expect.poll(() => cells.count()).toBe(4)
  const inClass = await cells.allInnerTexts()

  await rowOf('Students by skill', id).getByRole('link').click()
  await page.getByRole('heading', { name: `${done} of 4 practised skills done` }).waitFor()
  expect(await headline()).toContain(verdict)
  const skillRows = await table('Current work: all answers').locator('tbody tr').all()
  const rows = await Promise.all(skillRows.map((row) => row.locator('td').allInnerTexts()))
  const inTable = rows.map(([state, right]) => `${state?.[0]} ${right?.replace(' of ', '/')}`)
  expect(inTable.sort()).toEqual(inClass.sort())

  const legend = async () => (await page.locator('.u-legend .u-value').allInnerTexts()).slice(1)
  await expect.poll(legend).toEqual([String(done), '4'])

  await page.getByText(`Suggested next: ${next.skill} (`).waitFor()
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

test('without dates, a class shows its latest answers', async () => {
  cluster.run('deploy', 'start', 'ordered@1')
  await show(`${classHash(['s0', 's1', 's2'])}&model=ordered`, 'Class')
  await page.getByText('latest 100 answers: 3 of 3 students practised').waitFor()
  await page.getByRole('combobox', { name: 'Period' }).selectOption('Latest 20 answers')
  await page.getByText('latest 20 answers:').waitFor()
  await table('Students by skill').getByRole('link', { name: 's1' }).click()
  await page.getByText('of 20 answers correct in this period').waitFor()
  await page.getByRole('img', { name: /^Skills by answer/ }).waitFor()
})

test('a stopped model keeps the exported answers, the exclusions and the names of its skills', async () => {
  const readGrid = async () => {
    await page.goto('about:blank')
    await show(`${classHash(['s0', 's1', 's2'])}&period=all`, 'Class')
    await page.getByText(/answers? (is|are) excluded/).waitFor()
    await table('Students by skill').getByText(stuckOn).waitFor()
    return (await table('Students by skill').locator('th, td:nth-child(2)').allInnerTexts()).sort()
  }
  cluster.run('deploy', 'stop', 'maths')
  const { history } = await (await fetch(`${cluster.url}/v1/students/s0?model=ordered`)).json()
  cluster.run('model', 'resolve', 'ordered', history[0].item, '--wrong-key')
  cluster.run('deploy', 'start', 'ordered@1', '--default')
  const before = await readGrid()
  cluster.run('deploy', 'stop', 'ordered')
  expect(await readGrid()).toEqual(before)
})
