import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Job } from '../src/lib/types'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'

const columns = 'student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id'
const training = `
name: curve
data: {events: events.csv, columns: {${columns}}}
train: {epochs: 100000, patience: 0}
`
const markup = '<img src=x onerror=document.body.remove()>'

let cluster: Cluster
let browser: Browser
let page: Page
const faults: string[] = []

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  cluster.run('data', 'simulate', '--students', '60', 'events.csv')
  page = await browser.newPage({ bypassCSP: true }) // axe-core needs this; a Go test checks the CSP
  page.on('pageerror', (err) => faults.push(err.message))
}, 60_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
  expect(faults).toEqual([])
})

test('an empty cluster says what to do next', async () => {
  await page.goto(cluster.url)
  await page.getByText('No jobs yet').waitFor()
  await page.getByText('cohort job run train.yaml').waitFor()
})

test('a job appears, and its curve grows, without a reload', async () => {
  const id = cluster.submit(training)
  await page.getByRole('link', { name: id }).first().click()
  const epochs = page.getByTestId('epochs')
  await epochs.waitFor({ timeout: 40_000 })
  const first = Number(await epochs.textContent())
  await expect.poll(async () => Number(await epochs.textContent())).toBeGreaterThan(first)
  await page.getByRole('img', { name: /^Validation AUC/ }).waitFor()
  const lane = page.locator('.lanes > li')
  await lane.getByText(/^steps 1 to [\d,]+ · 100 % of each step$/).waitFor()

  await page.getByRole('button', { name: `Stop ${id}` }).click()
  await page
    .getByRole('dialog')
    .getByText(/from (its|their last) checkpoint/)
    .waitFor()
  await page.getByRole('dialog').getByLabel('Reason').fill('seen enough')
  await page.getByRole('dialog').getByRole('button', { name: 'Stop' }).click()
  await page.getByText('seen enough').first().waitFor()
  await lane.getByText('stopped').waitFor()
  await lane.getByText(/^steps 1 to [\d,]+ · 100 % of the work$/).waitFor()
  await page.getByRole('button', { name: `Retry ${id}` }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click()
  await page.getByRole('button', { name: `Stop ${id}` }).waitFor()
  cluster.run('job', 'stop', id)
})

test('a stage with two tasks counts a retry once, and the dialog names its checkpoint', async () => {
  const id = cluster.submit('name: pair\nkind: graph\nstages: [{name: a, kind: idle, tasks: 2}]')
  const tab = await browser.newPage()
  await tab.route(
    (url) => url.pathname === `/v1/jobs/${id}`,
    async (route) => {
      const response = await route.fetch()
      const json: Job = await response.json()
      for (const stage of json.stages ?? []) {
        stage.checkpoint = { hash: '', epoch: 3, step: 1_200, round: 1 }
        for (const task of stage.task_list ?? []) task.attempt = 2
      }
      await route.fulfill({ response, json })
    },
  )
  await tab.goto(`${cluster.url}/#/jobs/${id}`)
  expect(await tab.getByText(/\d attempts/).innerText()).toContain('2 attempts')
  await tab.getByRole('button', { name: `Stop ${id}` }).click()
  expect(await tab.getByRole('dialog').innerText()).toContain('checkpoint (3 epochs and 1,200 steps done)')
  await tab.unrouteAll({ behavior: 'ignoreErrors' })
  await tab.close()
  cluster.run('job', 'stop', id)
})

test('a search without results keeps the selected jobs', async () => {
  await page.goto(`${cluster.url}/#/jobs`)
  await page.getByRole('checkbox', { name: /^Compare curve/ }).check()
  await page.getByLabel('Name or note').fill('no such job')
  await page.getByText('No matching jobs').waitFor()
  await page.getByLabel('Name or note').fill('')
  expect(await page.getByRole('checkbox', { name: /^Compare curve/ }).isChecked()).toBe(true)
})

test('the drain dialog says that a restart ends the drain', async () => {
  await page.goto(`${cluster.url}/#/cluster`)
  await page
    .getByRole('button', { name: /^Drain/ })
    .first()
    .click()
  expect(await page.getByRole('dialog').innerText()).toContain('restart of the worker ends the drain')
  await page.getByRole('button', { name: 'Cancel' }).click()
})

test('a link opens the lanes, in which only the loss of a worker is red', async () => {
  const id = cluster.submit(training.replace('name: curve', 'name: lanes').replace('100000', '1'))
  cluster.run('job', 'wait', id)
  const tab = await browser.newPage()
  await tab.route(
    (url) => url.pathname === `/v1/jobs/${id}`,
    async (route) => {
      const response = await route.fetch()
      const json: Job = await response.json()
      for (const worker of json.training?.workers ?? []) worker.left = 'lost'
      await route.fulfill({ response, json })
    },
  )
  await tab.goto(`${cluster.url}/#/jobs/${id}/workers`)
  const bar = tab.locator('.lanes .timeline > span')
  await bar.locator('.loss').waitFor()
  expect(await tab.locator('main h2').first().textContent()).toBe('Training workers')
  expect(await bar.getAttribute('class')).toBe('good')
  await tab.unrouteAll({ behavior: 'ignoreErrors' })
  await tab.close()
})

test('runs are compared, and sorted by any column', async () => {
  for (const lr of [0.0001, 0.003]) {
    const file = training
      .replace('name: curve', 'name: rates')
      .replace('epochs: 100000', `epochs: 3, lr: ${lr}`)
    cluster.runJob(file)
  }
  await page.goto(`${cluster.url}/#/compare?name=rates`)
  const rates = () => page.locator('td[data-head="train.lr"]').allTextContents()
  const head = page.getByRole('columnheader', { name: 'train.lr' })
  await head.getByRole('button').click()
  await expect.poll(rates).toEqual(['0.003', '0.0001'])
  await head.getByRole('button').click()
  await expect.poll(rates).toEqual(['0.0001', '0.003'])
  expect(await head.getAttribute('aria-sort')).toBe('ascending')
})

test('markup of a person stays text', async () => {
  const id = cluster.submit(`
name: markup
data: {events: events.csv, columns: {${columns.replace('skill_id', `"${markup}"`)}}}
`)
  await page.goto(`${cluster.url}/#/jobs/${id}`)
  await page.locator('.fault', { hasText: markup }).waitFor({ timeout: 20_000 })
  await page.goto(`${cluster.url}/#/jobs/${id}/file`)
  await page.locator('pre', { hasText: markup }).waitFor()
  expect(await page.locator('main img').count()).toBe(0)
})

test('a failed job is an alert that a person takes care of, and silences', async () => {
  await page.getByRole('group', { name: 'Operators' }).locator('.badge').click()
  const alert = page.getByRole('listitem').filter({ hasText: 'firing' })
  await alert.getByRole('link', { name: 'View job' }).waitFor()
  expect(await alert.locator('.alert-summary').textContent()).toMatch(/^Job markup-\w+ failed\. View job$/m)
  await alert.getByRole('button', { name: 'Acknowledge' }).click()
  await alert.getByLabel('Note').fill('a wrong column')
  await alert.getByRole('dialog').getByRole('button', { name: 'Acknowledge' }).click()
  await page.getByText('acknowledged by browser: a wrong column').waitFor()

  await page.getByRole('button', { name: 'Silence broken' }).click()
  await page.getByRole('dialog').getByLabel('Reason').fill('being mended')
  await page.getByRole('dialog').getByRole('button', { name: 'Silence' }).click()
  await page.getByText('being mended').waitFor()
  await page.getByRole('button', { name: /^End silence/ }).waitFor()
})

test('a job has its stages once, and its file without defaults', async () => {
  await page.goto(`${cluster.url}/#/jobs/rates`)
  await page.getByText('validation AUC at the selected epoch').waitFor()
  expect(await page.getByRole('heading', { name: /^Stage/ }).count()).toBe(1)
  await page.getByRole('link', { name: 'Job file' }).click()
  const file = () => page.locator('pre').innerText()
  expect(await file()).toContain('lr: 0.003')
  expect(await file()).not.toMatch(/optimizer|""/)
  await page.getByRole('button', { name: 'Show full file' }).click()
  await expect.poll(file).toContain('optimizer: adam')
})

test('a feature job has a command that exports its tables, and no training', async () => {
  cluster.runJob('name: daily\nkind: features\ndata: {events: events.csv}')
  await page.goto(`${cluster.url}/#/jobs/daily`)
  const command = await page.getByText('cohort feature export').innerText()
  cluster.run(...command.split(' ').slice(1))
  expect(await page.getByRole('heading', { name: 'Training' }).count()).toBe(0)
})

test.each([
  [390, 'light'],
  [1440, 'dark'],
] as const)(
  'every screen can be used by everybody, at %i px, %s',
  async (width, colorScheme) => {
    await page.setViewportSize({ width, height: 900 })
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    const job = cluster.run('job', 'list', '-q').split('\n').at(-1) ?? ''
    const screens = {
      '': 'Overview',
      jobs: 'Jobs',
      [`jobs/${job}`]: job,
      'compare?name=curve': 'Compare',
      runs: 'Runs',
      schedules: 'Schedules',
      models: 'Models',
      serving: 'Serving',
      cluster: 'Cluster',
      alerts: 'Alerts',
      'students/ada': 'Student',
    }
    for (const [hash, heading] of Object.entries(screens)) {
      await page.goto(`${cluster.url}/#/${hash}`)
      await awaitScreen(page, heading)
      await expectAccessible(page)
    }
  },
  40_000,
)
