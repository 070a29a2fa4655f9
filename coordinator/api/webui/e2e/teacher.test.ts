import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'
import { classHash, hardest, sendClass, topics, writeSchoolLog } from './school'

let cluster: Cluster
let browser: Browser
let page: Page
let data: string
let ids: string[]

function train(kind: string, epochs: number, more: string): void {
  const settings = `model: {kind: ${kind}, hidden: 32}\ntrain: {epochs: ${epochs}, lr: 0.01}`
  cluster.runJob(
    `name: school\nkind: pipeline\n${data}\n${settings}\ngates: {auc: 0.5, accuracy: 0.5}\n${more}\n`,
  )
}

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  data = writeSchoolLog(cluster, topics)
  train('rekt', 6, 'register: {model: maths, promote: true}\ndeploy: {replicas: 1}')
  ids = await sendClass(cluster, { skills: topics })
  page = await browser.newPage({ bypassCSP: true, locale: 'en-US' }) // for axe-core
}, 90_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

async function show(hash: string, heading: string): Promise<void> {
  await page.goto(`${cluster.url}/#/${hash}`)
  await awaitScreen(page, heading)
}

async function readStudent(id: string, query = '') {
  return await (await fetch(`${cluster.url}/v1/students/${id}${query}`)).json()
}

const heatmap = () => page.getByRole('table', { name: 'Students by skill' })

test('a teacher finds the hardest skill of a class, and who is weakest in it', async () => {
  const skill = topics[hardest] ?? ''
  await show('class?period=all', 'Class')
  const pasted = `\uFEFF${ids.slice(0, 20).join('\r\n')}\n${ids.slice(18).join(';\t')}, Amara\n`
  await page.getByLabel('Student IDs').fill(pasted)
  await page.getByRole('button', { name: 'Show class' }).click()
  const toTeach = page.getByRole('list', { name: 'Teach again' }).locator('strong')
  expect(await toTeach.first().innerText()).toBe(skill)
  await page.getByText('24 of 25 students practised').waitFor()
  await page.getByText('No answers from 1 ID: Amara.').waitFor()
  await expectAccessible(page)

  await heatmap().getByRole('button', { name: skill }).click()
  await heatmap().locator('[aria-sort]').getByText(skill).waitFor()
  const first = heatmap().getByRole('link').first()
  const id = await first.innerText()
  expect((await readStudent(id)).stuck).toContain(skill)
  await first.click()
  await awaitScreen(page, `Student ${id}`)
  await page.getByRole('row', { name: new RegExp(`^${skill} .*stuck`) }).waitFor()
})

test('a class has a forecast for the day of a test', async () => {
  const at = new Date(Date.now() + 300 * 86_400_000).toISOString().slice(0, 10)
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone
  await show(`${classHash(['amara'])}&period=all`, 'Class')
  await page.getByLabel('Forecast date').fill(at)
  await page.getByText('Reviews are a forecast').waitFor()
  const { reviews } = await readStudent('amara', `?${new URLSearchParams({ at, zone, progress: 'true' })}`)
  await expect.poll(() => heatmap().getByRole('img', { name: 'due for review' }).count()).toBe(reviews.length)
  await expectAccessible(page)
})

test("a class has today's statuses, and its links keep the date", async () => {
  const today = new Date().toLocaleDateString('sv')
  await show(`${classHash(['amara'])}&at=${today}`, 'Class')
  await page.getByRole('heading', { name: 'Correct answers' }).waitFor()
  await expect.poll(() => heatmap().getByRole('link').getAttribute('href')).toContain(`at=${today}`)
})

test('the hint for a student without answers names the chosen model', async () => {
  await show('students/nobody?model=maths', 'Student nobody')
  await page.getByText('No answers from nobody for maths yet').waitFor()
  expect(await page.getByText('curl').count()).toBe(0) // a command would record an invented answer
})

test('a link shows a class that is larger than one request, on a phone', async () => {
  const more = Array.from({ length: 90 }, (_, k) => `pupil-${k}`)
  await sendClass(cluster, { skills: topics, ids: more, answers: 5 })
  await page.setViewportSize({ width: 390, height: 800 })
  await show(`${classHash([...ids, 'x'.repeat(300), ...more])}&period=all`, 'Class')
  await page.getByText('No answers from 1 ID: xxx').waitFor()
  await expectAccessible(page)
  const section = page.locator('section', { has: heatmap() })
  await section.getByRole('button', { name: 'Show all 114 students' }).click()
  await expect.poll(() => heatmap().getByRole('link').count()).toBe(114)
  await page.setViewportSize({ width: 1280, height: 800 })
})

test('a student has the whole history, and a forecast for a date', async () => {
  await sendClass(cluster, { skills: topics, ids: ['zoe'], answers: 2_500 })
  await show('students/zoe', 'Student zoe')
  await page.getByText('Full history: 2,500 answers').waitFor()
  await page.getByRole('img', { name: /^Skills by/ }).waitFor()

  const date = new Date(Date.now() + 300 * 86_400_000).toISOString().slice(0, 10)
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone
  const { reviews } = await readStudent(
    'zoe',
    `?${new URLSearchParams({ at: date, zone, progress: 'true' })}`,
  )
  const keys = date.replace(/(\d+)-(\d+)-(\d+)/, '$2$3$1') // typing the year passes through past dates
  await page.getByLabel('Forecast date').pressSequentially(keys, { delay: 20 })
  await page.getByText('Reviews are a forecast').waitFor()
  await page.getByText(`${reviews.length} due for review`).waitFor()
  await expectAccessible(page)
})

test('after a rollback students get the old version at once', async () => {
  const versions = async () =>
    new Set(await Promise.all(ids.map(async (id) => (await readStudent(id)).model.version)))
  const before = (await readStudent('amara')).mastery
  train('rekt', 2, 'register: {model: maths}')
  const force = [
    '--force',
    '--reason',
    'a trial',
    '--token-file',
    join(cluster.folder, 'data', 'admin.token'),
  ]
  cluster.run('deploy', 'start', 'maths@2', '--strategy', 'blue-green', ...force)
  expect(await versions()).toEqual(new Set([2]))
  await show('students/amara', 'Student amara')
  await page.getByRole('link', { name: 'maths@2' }).waitFor()

  await show('serving', 'Serving')
  await page.getByRole('button', { name: 'Roll back maths' }).click()
  await page.getByRole('dialog').getByLabel('Reason').fill('complaints')
  const acknowledged = page.waitForResponse(/rollback$/)
  await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click()
  expect((await acknowledged).status()).toBe(200)
  expect(await versions()).toEqual(new Set([1])) // no polling: the very next requests must see it
  expect((await readStudent('amara')).mastery).toEqual(before)

  await page.evaluate("location.hash = '#/students/amara'")
  expect(await page.getByText('advice by').innerText()).toContain('maths@1')
})

test('where several models answer, a teacher chooses one', async () => {
  await show(classHash(ids), 'Class')
  await expect.poll(() => page.getByLabel('Model').count()).toBe(0)
  train('dkt', 6, 'keep_history: true\nregister: {model: classic, promote: true}\ndeploy: {replicas: 1}')
  await page.getByLabel('Model').selectOption('classic')
  await page.getByRole('heading', { name: 'Correct answers' }).waitFor()
  await heatmap().getByRole('link', { name: 'amara' }).click()
  await page.getByRole('link', { name: 'classic@1' }).waitFor()
  await page.getByRole('img', { name: /^Skills by/ }).waitFor()
  await page.getByLabel('Model').selectOption('maths')
  await page.getByRole('link', { name: 'maths@1' }).waitFor()
})

test('a bookmark keeps its model after the default has changed', async () => {
  await show(classHash(ids), 'Class')
  await expect.poll(() => page.url()).toContain('model=maths')
  const bookmark = page.url()
  cluster.run('deploy', 'start', 'classic@1', '--default')
  await page.getByRole('link', { name: 'Questions', exact: true }).click()
  await expect.poll(() => page.url()).toContain('#/items?model=classic')
  await page.goto(bookmark)
  await heatmap().getByRole('link', { name: 'amara' }).click()
  await page.getByRole('link', { name: 'maths@1' }).waitFor()
})

test('the skill filter of the questions shows what is in effect, and ends with a change of model', async () => {
  await show('items?model=maths&skill=Latin', 'Questions')
  expect(await page.getByLabel('Skill').inputValue()).toBe('Latin')
  await page.getByLabel('Model').selectOption('classic')
  await page.getByRole('table', { name: 'Questions' }).waitFor()
  expect(await page.getByLabel('Skill').inputValue()).toBe('')
})

test('the item report has a table and a plot', async () => {
  await show('items?model=maths', 'Questions')
  const first = page.getByRole('table', { name: 'Questions' }).locator('th button').nth(1)
  const item = await first.innerText()
  await first.click()
  await page.getByRole('img', { name: new RegExp(`^Question ${item}.*ability`) }).waitFor()
  await expectAccessible(page)
})
