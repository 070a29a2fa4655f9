import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'
import { failJob, model, refuseWeekly, sendAnswers, sendWeeks, simulateEvents, weekly } from './showcase'

let cluster: Cluster
let browser: Browser
let page: Page

const readLive = () => JSON.parse(cluster.run('model', 'live', model, '-o', 'json'))

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(4, ['{name: together, when: job-failed}']), launch()])
  simulateEvents(cluster)
  cluster.runJob(weekly(4))
  await vi.waitUntil(
    () => JSON.parse(cluster.run('deploy', 'status', model, '-o', 'json')).status === 'live',
    30_000,
  )
  // Answers count from a moment after a version has got its traffic. These add today to the three days.
  const counted = async (student: string) => {
    await sendAnswers(cluster, [student], 2)
    await fetch(`${cluster.url}/v1/attempts/seal`, { method: 'POST' })
    return readLive().answers
  }
  await vi.waitUntil(() => counted('early'), { timeout: 30_000, interval: 1_000 })
  await sendWeeks(cluster, 3)
  await vi.waitUntil(async () => (await counted('late')) > 1_000, { timeout: 30_000, interval: 1_000 })
  refuseWeekly(cluster)
  page = await browser.newPage({ bypassCSP: true })
}, 120_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

const charts = () => page.getByRole('region', { name: `Live performance of ${model}` })
const needs = () => page.getByRole('region', { name: 'Needs attention' })
const production = () => page.getByRole('region', { name: `In production: ${model}` })

test('the first screen has what is in production, and how it does', async () => {
  await page.goto(cluster.url)
  await production().getByText('Version 1 serves all students').waitFor()
  await charts()
    .getByRole('img', { name: /^AUC by day\. @1: [34] values/ })
    .waitFor()
  await charts()
    .getByRole('img', { name: /^Calibration error by day\. @1: [34] values/ })
    .waitFor()
  const shown = async () => Number(await production().getByRole('definition').first().textContent())
  await expect.poll(async () => (await shown()) - readLive().auc).toBeCloseTo(0, 2)
})

test('a failure is there once with its alert, until a person dismisses it', async () => {
  const id = failJob(cluster)
  await expect.poll(() => cluster.run('alert', 'list')).toContain('firing')
  await page.reload()
  await page.getByText('firing alerts').waitFor({ state: 'attached' })
  await needs()
    .getByRole('link', { name: `Details ${id}` }) // a retry cannot repair a misspelt column
    .waitFor()
  await expect.poll(() => needs().getByRole('listitem').count()).toBe(2)
  await expectAccessible(page)
  await needs()
    .getByRole('button', { name: `Dismiss ${id}` })
    .click()
  await expect.poll(() => needs().getByRole('listitem').count()).toBe(1)
  await expect.poll(() => cluster.run('alert', 'list')).not.toContain('firing')
})

test('dismissing two failed jobs also removes their shared alert', async () => {
  const ids = ['first', 'second'].map((name) => failJob(cluster, name))
  const alerts = () => cluster.run('alert', 'list')
  await expect
    .poll(() => ids.every((id) => cluster.run('alert', 'list', '-o', 'json').includes(id)))
    .toBe(true)
  for (const id of ids)
    await needs()
      .getByRole('button', { name: `Dismiss ${id}` })
      .click()
  await expect.poll(alerts).not.toContain('firing')
  await expect.poll(() => needs().getByRole('listitem').count()).toBe(1)
})

test('a person sees why the weekly model was not promoted, and promotes it', async () => {
  await needs().getByText(`${model}@2 was not promoted`).waitFor()
  await needs().getByRole('link', { name: 'Details' }).click()
  const why = page.getByRole('region', { name: 'Why this version is not in production' })
  await why.getByText(/^improvement -[\d.]+ % against version 1/).waitFor()
  await awaitScreen(page)
  await expectAccessible(page)

  await why.getByRole('button', { name: 'Promote anyway' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Reason').fill('it knows the new chapter')
  await dialog.getByLabel('Admin token').fill('a guess')
  await dialog.getByRole('button', { name: 'Promote anyway' }).click()
  await dialog.getByRole('alert').filter({ hasText: 'admin token' }).waitFor()
  await dialog
    .getByLabel('Admin token')
    .fill(readFileSync(join(cluster.folder, 'data', 'admin.token'), 'utf8').trim())
  await dialog.getByRole('button', { name: 'Promote anyway' }).click()
  await page
    .getByRole('status')
    .filter({ hasText: /^✓ production$/ })
    .waitFor()

  await page.getByRole('link', { name: 'Overview' }).click()
  await production().getByText('Version 2 serves all students').waitFor()
  await needs().getByText('Nothing needs attention.').waitFor()
  expect(cluster.run('model', 'history', model)).toContain('it knows the new chapter')
})

test('a stopped model leaves the overview', async () => {
  cluster.run('deploy', 'stop', model)
  await page.getByRole('heading', { name: 'No model is in production' }).waitFor()
  await expect.poll(() => production().count()).toBe(0)
})
