// Lists and grids with long names, in a cluster with a production model and two failed gates.

import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'
import { lessonOf, sendHistory } from './course'
import { findLayoutErrors } from './layout'
import { findTallTexts } from './line-count'
import { classHash, topics, writeSchoolLog } from './school'

const height = 900
const model = 'mathematics-of-the-northern-school-district'
const sentence =
  'The student reads a word problem, chooses a suitable method, explains every step to a partner, ' +
  'and checks the result against an estimate, in the unit on'
const skills = topics.map((topic) => `${sentence} ${topic}`)
const students = ['anna', 'bert', 'cleo', 'dora'].map((name) => `northern-district-${name}-2027@example.org`)
const date = /\d{4}-\d\d-\d\d/

let cluster: Cluster
let browser: Browser
let page: Page

const readJob = async (name: string) => (await fetch(`${cluster.url}/v1/jobs/${model}-${name}`)).json()

function pipelineOf(name: string, data: string, threshold: number): string {
  return `name: ${model}-${name}
kind: pipeline
${data}
model: {kind: rekt, hidden: 32}
train: {epochs: 1}
gates: {auc: ${threshold}, accuracy: ${threshold}, improvement: 0}
register: {model: ${model}, promote: true}
deploy: {replicas: 1}
`
}

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  const data = writeSchoolLog(
    cluster,
    skills.map((skill) => `"${skill}"`),
    40,
  )
  cluster.runJob(pipelineOf('good', data, 0))
  const misspelled = data.replace('skill: skill', `skill: ${'misspelled_'.repeat(20)}`)
  const failing = { typo: misspelled, slip: misspelled, east: data, west: data }
  for (const [name, section] of Object.entries(failing)) {
    cluster.submit(pipelineOf(name, section, 0.99))
    await vi.waitUntil(async () => (await readJob(name)).status === 'failed', {
      timeout: 90_000,
      interval: 200,
    })
  }
  for (const [k, id] of students.entries()) {
    const outcomes = String(k % 2).repeat(12)
    await sendHistory(
      cluster,
      id,
      skills.flatMap((skill, n) => lessonOf(skill, outcomes, 1 - n / 10)),
    )
  }
  page = await browser.newPage({ bypassCSP: true, reducedMotion: 'reduce' })
}, 240_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

async function show(hash: string, heading: string): Promise<void> {
  await page.goto(`${cluster.url}/#/${hash}`)
  await awaitScreen(page, heading)
}

const bottomOf = (element: Locator) => element.evaluate((e) => e.getBoundingClientRect().bottom + scrollY)
const tooltips = () => page.getByRole('tooltip').allTextContents()
const grid = () => page.getByRole('table', { name: 'Students by skill' })

async function expectWholeText(shortened: Locator, whole: string): Promise<void> {
  await shortened.hover()
  await expect.poll(tooltips).toEqual([whole])
  await page.mouse.move(0, 0)
  await expect.poll(tooltips).toEqual([])
  await shortened.press('Shift+Tab')
  await page.keyboard.press('Tab')
  await expect.poll(tooltips).toEqual([whole])
  await page.keyboard.press('Escape')
  await expect.poll(tooltips).toEqual([])
}

describe.each([1360, 1100])('at %i px', (width) => {
  beforeAll(() => page.setViewportSize({ width, height }))

  test.each([
    ['Overview', 'overview'],
    ['Jobs', 'jobs'],
    [`${model}-east`, `jobs/${model}-east`],
    ['Models', 'models'],
    [model, `models/${model}`],
    ['Alerts', 'alerts'],
    ['Cluster', 'cluster'],
    ['Questions', 'items'],
    ['Student', `students/${students[0]}`],
    ['Class', classHash(students)],
  ])('no text in a list takes more than two lines: %s', async (heading, hash) => {
    await show(hash, heading)
    await page.locator('main :is(td, li)').first().waitFor()
    expect(await findTallTexts(page)).toEqual([])
    await expect.poll(() => findLayoutErrors(page)).toEqual([])
  })

  test('shortened students and skills stay distinguishable', async () => {
    await show(classHash(students), 'Class')
    const ids = await grid().getByRole('link').allTextContents()
    expect(new Set(ids).size).toBe(students.length)
    const headers = await grid().getByRole('button').allTextContents()
    expect(headers.sort()).toEqual(topics.map((topic) => `The …${topic}`).sort())
    await show(`students/${students[0]}`, 'Student')
    const names = page.getByRole('table', { name: 'Current work' }).locator('.cut')
    const secondLines = () =>
      names.evaluateAll((all) => all.map((e) => getComputedStyle(e, '::after').content))
    await expect.poll(async () => new Set(await secondLines()).size).toBe(6)
  })

  test('the mouse and the keyboard reveal the whole text', async () => {
    await show(classHash(students), 'Class')
    for (const control of [grid().getByRole('link').first(), grid().getByRole('button').first()]) {
      const whole = String(await control.getAttribute('aria-description'))
      expect([...students, ...skills]).toContain(whole)
      await expectWholeText(control, whole)
    }
    await show('jobs', 'Jobs')
    const { id, reason } = await readJob('typo')
    await expectWholeText(page.getByRole('row', { name: id }).locator('small .cut'), reason)
  })

  test('Overview shows the most urgent problems and production without scrolling', async () => {
    await show('overview', 'Overview')
    const problems = page.getByRole('region', { name: 'Needs attention' })
    await problems.getByRole('button', { name: 'Show all 4 problems' }).waitFor()
    expect(await problems.getByRole('link').first().textContent()).toContain(`${model}-slip`)
    expect(await bottomOf(problems)).toBeLessThan(height)
    expect(await bottomOf(page.getByRole('region', { name: 'In production' }))).toBeLessThan(height)
    const cards = await page.locator('main section > h2, main section > .title > h2').allTextContents()
    expect(cards).toEqual(['Needs attention', `In production ${model}@1`, 'Jobs'])
  })

  test.each(['Jobs', 'Models'])('%s shows the AUC and the date', async (heading) => {
    const { result } = await readJob('good')
    await show(heading.toLowerCase(), heading)
    const oldest = page.getByRole('row').last()
    await expect.poll(() => oldest.innerText()).toContain(result.test.auc.toFixed(4))
    expect(await oldest.innerText()).toMatch(date)
  })
})

describe('at 900 px', () => {
  beforeAll(() => page.setViewportSize({ width: 900, height }))
  afterAll(() => page.setViewportSize({ width: 1100, height }))

  test.each([
    ['Jobs', 'jobs'],
    [model, `models/${model}`],
  ])('the table fits the window: %s', async (heading, hash) => {
    await show(hash, heading)
    await page.locator('main td').first().waitFor()
    expect(await findTallTexts(page)).toEqual([])
    await expect.poll(() => findLayoutErrors(page)).toEqual([])
    await expectAccessible(page)
  })
})

test('shortened text is accessible', async () => {
  await show(classHash(students), 'Class')
  await expectAccessible(page)
})
