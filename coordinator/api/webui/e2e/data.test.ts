import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'

const skills = ['Fractions', 'Linear equations', 'Area of a circle', 'Percent', 'Negative numbers', 'Ratio']

// schoolLog returns a CSV log that spans 14 months, with no answers in August. Every tenth answer has two
// skills, and some rows have no skill.
function schoolLog(): string {
  const rows = ['learner;question;skill;correct;timestamp']
  for (let student = 0; student < 300; student++) {
    for (let k = 0; k < 2 + ((student * student) % 211); k++) {
      const at = new Date(Date.UTC(2024, 0, 8 + ((student * 3 + k * 2) % 410), 9, k % 60))
      if (at.getUTCMonth() === 7) continue
      const right = Number((student * 7 + k * 13) % 20 < 10 + (k % 6) + at.getUTCMonth() / 3)
      const row = (skill = '') => rows.push(`pupil-${student};q${k};${skill};${right};${at.toISOString()}`)
      row(k === 77 ? '' : skills[k % 6])
      if (k % 10 === 0) row(skills[(k + 1) % 6])
    }
  }
  return `${rows.join('\n')}\n`
}

let cluster: Cluster
let browser: Browser
let page: Page
let imported: string

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(1), launch()])
  writeFileSync(join(cluster.folder, 'school.csv'), schoolLog())
  imported = cluster.run('data', 'import', 'school.csv')
  cluster.run('data', 'simulate', '--students', '20', 'undated.csv')
  cluster.run('data', 'import', 'undated.csv')
  page = await browser.newPage({ bypassCSP: true })
}, 60_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

async function open(name: string): Promise<string> {
  await page.goto(`${cluster.url}/#/data`)
  await awaitScreen(page, 'Data')
  await expectAccessible(page)
  await page.getByRole('searchbox').fill(name)
  await expect.poll(() => page.getByRole('rowheader').count()).toBe(1)
  await page.getByRole('link', { name }).click()
  await awaitScreen(page, name)
  return page.url().split('/').at(-1) ?? ''
}

const figure = (name: string) => page.locator(`dt:text-is("${name}") + dd strong`).innerText()
const table = (name: string) => page.getByRole('table', { name }).innerText()

test('a data set shows what the command line says, and the jobs that use it', async () => {
  const id = await open('school')
  const [, answers, right] = imported.match(/([\d,]+) answers, (\d+ %) right/) ?? []
  expect([await figure('Answers'), await figure('Correct'), await figure('Students')]).toEqual([
    answers,
    right,
    imported.match(/of (\d+) students/)?.[1],
  ])
  expect(await table('Column mapping')).toMatch(/learner\s+student/)
  expect(await table('Excluded data')).toMatch(/skill is empty\s+\d+ rows\s+school\.csv, row \d+/)
  const months = [...cluster.run('data', 'show', id).matchAll(/^(\d{4}-\d\d) +([\d,]+) +(\d+ %|-)$/gm)]
  expect(months).toHaveLength(14)
  for (const [, month, n, share] of months) {
    const name = `${month}: ${n} answers${n === '0' ? '' : `, ${share} correct`}`
    expect(await page.getByRole('img', { name, exact: true }).count(), name).toBe(1)
  }
  expect(await page.content()).not.toContain('pupil-')

  const job = cluster.submit(
    `name: first\ndata: {events: "dataset:${id}"}\nmodel: {kind: rekt}\ntrain: {epochs: 1}\n`,
  )
  await page.getByRole('row', { name: `${job} train done` }).waitFor()
  for (const width of [390, 1280]) {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize({ width, height: 900 })
      await page.emulateMedia({ colorScheme })
      await expectAccessible(page)
    }
  }
})

test('a log without dates says so, and a data set that is deleted goes', async () => {
  const id = await open('undated')
  expect(await figure('Time')).toBe('No dates')
  expect(await page.getByRole('region', { name: 'Months' }).count()).toBe(0)
  cluster.run('data', 'delete', id)
  await awaitScreen(page, 'Dataset not found')
})

test('a dataset names the file that it was first read from, and its skills by name', async () => {
  const rows = Array.from(
    { length: 600 },
    (_, k) => `p${k % 30},q${k % 7},s${k % 4},${skills[k % 4]},${Number(k % 7 < 4)},${k}`,
  )
  writeFileSync(join(cluster.folder, 'term.csv'), `who,item,skill,title,correct,time\n${rows.join('\n')}\n`)
  copyFileSync(join(cluster.folder, 'term.csv'), join(cluster.folder, 'copy.csv'))
  const columns = 'student: who, item: item, skill: skill, skill_name: title, correct: correct, time: time'
  const [first = ''] = ['term', 'copy'].map((name) => {
    const data = `data: {events: ${name}.csv, columns: {${columns}}}`
    const job = cluster.submit(
      `name: ${name}\nkind: pipeline\n${data}\nmodel: {kind: rekt}\ntrain: {epochs: 1}\n`,
    )
    cluster.run('job', 'wait', job)
    return job
  })
  const id = await open('term')
  const created = page.getByText(/^Created /)
  expect(await created.textContent()).toMatch(/ from term\.csv$/)
  expect(await table('Answers by skill')).toContain('Linear equations')
  expect(cluster.run('data', 'show', id)).toContain('Linear equations')

  cluster.run('job', 'delete', first)
  await page.getByText('read copy.csv').waitFor()
  expect(await created.textContent()).not.toContain('from')
})
