// The teacher screens of a new course: with the starter model, and then with no model.

import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'
import { findLayoutErrors, widths } from './layout'
import { classHash, sendClass } from './school'

// The names have no spaces, and differ only in the middle.
const nameOf = (unit: string) =>
  `convert_between_metric_and_imperial_units_of_${unit}_in_word_problems_with_several_steps`
const length = nameOf('length')
const area = nameOf('area')
const mass = nameOf('mass')

let cluster: Cluster
let browser: Browser
let page: Page
let ids: string[]

async function post(path: string, body: object): Promise<void> {
  const headers = { 'Content-Type': 'application/json' }
  const reply = await fetch(cluster.url + path, { method: 'POST', headers, body: JSON.stringify(body) })
  expect(reply.ok, await reply.text()).toBe(true)
}

// sendAda sends a student who needs a retry for each question on one skill, and then solves questions with two skills.
async function sendAda(): Promise<void> {
  const retried = Array.from({ length: 20 }, (_, n) => ({
    skill: mass,
    item: `m${Math.floor(n / 2)}`,
    correct: n % 2 === 1,
  }))
  const solved = Array.from({ length: 4 }, (_, n) => ({
    skills: [length, area],
    item: `a${n}`,
    correct: true,
  }))
  const first = Date.now() - 3_600_000
  const attempts = [...retried, ...solved].map((a, n) => ({
    ...a,
    id: `ada-${n}`,
    time_us: (first + n * 60_000) * 1_000,
  }))
  await post('/v1/students/ada/attempts', { attempts })
}

const job = `name: units
kind: pipeline
source: {kind: attempts}
model: {kind: rekt}
register: {model: units, promote: true, starter: true}
deploy: {replicas: 1}
`

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  cluster.runJob(job)
  ids = ['ada', ...(await sendClass(cluster, { skills: [length, area, mass], answers: 30 }))]
  await sendAda()
  await post('/v1/attempts/seal', {})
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

async function expectReadable(): Promise<void> {
  for (const width of widths) {
    await page.setViewportSize({ width, height: 900 })
    await expect.poll(() => findLayoutErrors(page)).toEqual([])
  }
}

const table = (name: string) => page.getByRole('table', { name, exact: true })

async function expectProgress(): Promise<void> {
  await show(`${classHash(ids)}&model=units&period=all`, 'Class')
  const grid = table('Students by skill')
  const headers = ['area', 'length', 'mass'].map(
    (unit) => `convert_…${unit}_in_word_problems_with_several_steps`,
  )
  expect((await grid.getByRole('button').allInnerTexts()).sort()).toEqual(headers)
  expect(await grid.getByRole('row', { name: /^ada/ }).getByRole('img', { name: /^done/ }).count()).toBe(2)
  await expectReadable()

  await show('students/ada?model=units', 'Student ada')
  await page.getByRole('heading', { name: '2 of 3 practised skills done' }).waitFor()
  await page.getByRole('heading', { name: 'Needs help with' }).getByText(mass).waitFor()
  await page.getByRole('row', { name: 'stuck 10 of 20 10 of 20 10' }).getByText(mass).waitFor()
  await expectReadable()
}

test('the overview names the starter', async () => {
  await show('overview', 'Overview')
  await page.getByRole('heading', { name: 'units@1 (starter model)' }).waitFor()
})

test('the starter has an item report', async () => {
  await expect.poll(async () => (await fetch(`${cluster.url}/v1/items`)).text()).toContain('"report"')
  await show('items', 'Questions')
  await page.getByLabel('Search').fill('q21')
  await table('Questions').getByRole('row', { name: /^q21/ }).getByText(mass).waitFor()
  await expectReadable()
})

test('progress counts each skill of an answer, and no retries', expectProgress)

test('the history marks retries, and lists an answer under each of its skills', async () => {
  await show('students/ada?model=units', 'Student ada')
  const answers = table('Answers, newest first')
  expect(await answers.getByText('retry').count()).toBe(2)
  await expectAccessible(page)
  await page.getByRole('combobox', { name: 'Skill' }).selectOption(area)
  await page.getByText(`4 answers on ${area}`).waitFor()
  expect(await answers.getByText(length).count()).toBe(4)
})

test('progress remains when no model responds', async () => {
  cluster.run('deploy', 'stop', 'units')
  const readModel = async () =>
    (await (await fetch(`${cluster.url}/v1/students/ada?model=units`)).json()).model
  await expect.poll(readModel).toBeNull()
  await expectProgress()
  await page.getByText('No model responded').waitFor()
  expect(await page.getByRole('columnheader', { name: 'Chance' }).count()).toBe(0)
})

test('deleted versions are not counted', async () => {
  const json = [{ name: 'units', versions: 9, deleted_versions: 6 }]
  await page.route(/\/v1\/models(\?|$)/, (route) => route.fulfill({ json }))
  await show('models', 'Models')
  await table('Models').getByRole('cell', { name: '3', exact: true }).waitFor()
  await show('serving', 'Serving')
  await page.getByText('3 versions').waitFor()
})
