// What a researcher needs to tell jobs, runs and datasets apart.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { createExperiment, createRun, post } from './client'
import { Cluster } from './cluster'

let cluster: Cluster
let browser: Browser
let page: Page
let jobs: string[]

const columns = 'student: user_id, skill: skill_id, correct: correct, time: order_id'

function pipeline(course: string, lr: number): string {
  return `name: ${course}
kind: pipeline
course: ${course}
data: {events: events.csv, columns: {${columns}}}
model: {hidden: 8, embed: 8}
train: {epochs: 1, lr: ${lr}}
gates: {auc: 0.01, accuracy: 0.01}
register: {model: ${course}}
`
}

function runJobs(files: string[]): string[] {
  const ids = files.map((file) => cluster.submit(file))
  for (const id of ids) cluster.run('job', 'wait', id)
  return ids
}

// writeEvents writes a log in which the validation quarantines ten events, because their times are far in the future.
function writeEvents(): void {
  cluster.run('data', 'simulate', '--students', '100', 'events.csv')
  const file = join(cluster.folder, 'events.csv')
  const [head, ...rows] = readFileSync(file, 'utf8').trim().split('\n')
  const timeOf = (k: number) =>
    Math.floor(Date.now() / 1_000) + (k < 10 ? 30_000_000 + k : (k - rows.length) * 60)
  writeFileSync(
    file,
    `${[head, ...rows.map((row, k) => row.replace(/^\d+/, String(timeOf(k))))].join('\n')}\n`,
  )
}

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  writeEvents()
  jobs = runJobs([pipeline('algebra', 0.01), pipeline('geometry', 0.001)])
  page = await browser.newPage({ bypassCSP: true, permissions: ['clipboard-read', 'clipboard-write'] })
}, 180_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

test('a course has no effect on a model that is trained on a file', async () => {
  await page.goto(`${cluster.url}/#/compare?job=${jobs[0]}&job=${jobs[1]}`)
  await page.getByRole('columnheader', { name: 'course' }).waitFor()
  expect(await page.locator('.effects code').allTextContents()).toEqual(['train.lr'])
})

test('the selected jobs survive a search and the way back from Compare', async () => {
  await page.goto(`${cluster.url}/#/jobs`)
  for (const id of jobs) await page.getByLabel(`Compare ${id}`).click()
  await page.getByLabel('Name or note').fill('no such job')
  await page.getByRole('link', { name: 'Show all jobs' }).click()
  await page.getByRole('link', { name: 'Compare 2 jobs' }).click()
  await awaitScreen(page, 'Compare')
  await page.goBack()
  await expect.poll(() => page.getByRole('checkbox', { name: /^Compare/, checked: true }).count()).toBe(2)
})

test('a note keeps its line breaks when it is shown and edited', async () => {
  const id = jobs[0] ?? ''
  cluster.run('job', 'note', id, 'first\nsecond')
  await page.goto(`${cluster.url}/#/jobs`)
  expect(await page.getByText('first second').innerText()).toBe('first\nsecond')
  await page.goto(`${cluster.url}/#/jobs/${id}`)
  await awaitScreen(page, id)
  expect(await page.getByText('first second').innerText()).toBe('first\nsecond')
  await page.getByRole('button', { name: /^Note on/ }).click()
  await page.getByRole('dialog').getByLabel('Nickname', { exact: true }).fill('renamed')
  await page.getByRole('button', { name: 'Save' }).click()
  const marks = () => JSON.parse(cluster.run('job', 'status', '-o', 'json', id)).marks
  await expect.poll(marks).toEqual({ nickname: 'renamed', note: 'first\nsecond' })
})

test('a job labels the events that it read and those of its dataset', async () => {
  const { dataset } = JSON.parse(cluster.run('job', 'status', '-o', 'json', jobs[0] ?? '')).result
  const [read, kept] = [dataset.events, dataset.events - 10].map((n) => `${n.toLocaleString('en')} events`)
  await page.goto(`${cluster.url}/#/jobs/${jobs[0]}`)
  await page.getByText(new RegExp(`^Read ${read} .* After validation, the dataset has ${kept}`)).waitFor()
})

test("a dataset's job file runs, from the web UI and from the CLI", async () => {
  await page.goto(`${cluster.url}/#/jobs/${jobs[0]}`)
  await page.getByRole('link', { name: 'View dataset' }).click()
  await page.getByRole('button', { name: 'Copy job file' }).click()
  await page.getByRole('button', { name: 'Copied' }).waitFor()
  const copied = await page.evaluate<string>('navigator.clipboard.readText()')
  const shown = cluster.run('data', 'show', page.url().split('/').at(-1) ?? '').match(/^job file +(.*)$/m)
  for (const id of runJobs([copied, shown?.[1] ?? ''])) {
    expect(JSON.parse(cluster.run('job', 'status', '-o', 'json', id)).status).toBe('done')
  }
}, 180_000)

test('the setting that tells two means apart is not cut off', async () => {
  const file = (train: string) =>
    `name: seeds\ndata: {events: events.csv, columns: {${columns}}}\nmodel: {hidden: 8, embed: 8}\ntrain: {${train}}\n`
  const many = 'epochs: 1, lr: 0.002, batch: 24, clip: 3, schedule: cosine, optimizer: adamw'
  const repeated = [0.01, 0.02].flatMap((decay) =>
    [1, 2].map((seed) => `${many}, weight_decay: ${decay}, seed: ${seed}`),
  )
  runJobs([...repeated, 'epochs: 2'].map(file))
  await page.setViewportSize({ width: 700, height: 900 })
  await page.goto(`${cluster.url}/#/compare?name=seeds`)
  const rows = page.getByRole('table', { name: 'Test AUC over folds and seeds' }).getByRole('rowheader')
  const firstLines = async () =>
    (await rows.allInnerTexts()).map((text) => text.split('\n')[0]?.trim()).sort()
  await expect.poll(firstLines).toEqual(['train.weight_decay=0.01', 'train.weight_decay=0.02'])
  await page.setViewportSize({ width: 1280, height: 900 })
}, 180_000)

test('runs of one name have their own colours, labels and links, and all their points are drawn', async () => {
  const experiment = await createExperiment(cluster, 'twins')
  const ids = await Promise.all([0, 1, 2, 3, 4, 5].map((age) => createRun(cluster, experiment, 'train', age)))
  for (const [k, run_id] of ids.entries()) {
    const metrics = Array.from({ length: 1_000 }, (_, n) => ({
      key: 'loss',
      value: k === 1 && n === 333 ? 9 : k / 4 + Math.exp(-n / 200),
      step: k === 0 ? 0 : n,
      timestamp: n + 1,
    }))
    await post(cluster, 'runs/log-batch', { run_id, metrics })
  }
  await page.goto(`${cluster.url}/#/compare?${new URLSearchParams(ids.map((id) => ['run', id]))}`)
  const heads = page.getByRole('table', { name: 'Latest metrics' }).getByRole('link')
  await expect.poll(() => heads.allTextContents()).toEqual(ids.map((id) => `train (${id.slice(0, 6)})`))
  expect(await heads.last().getAttribute('href')).toBe(`#/runs/${ids[5]}`)
  const colours = await heads.locator('.key').evaluateAll((keys) => keys.map((key) => key.style.background))
  expect(new Set(colours).size).toBe(6)
  await page.getByRole('img', { name: /^loss\. train \(\w+\): \d{3} values/ }).waitFor()
  await expectAccessible(page)
})

test('a thinned curve has a tooltip where only another run has kept a point', async () => {
  const experiment = await createExperiment(cluster, 'noise')
  const ids = await Promise.all([0, 1, 2].map((age) => createRun(cluster, experiment, `noisy-${age}`, age)))
  for (const [k, run_id] of ids.entries()) {
    const metrics = Array.from({ length: 1_000 }, (_, step) => ({
      key: 'loss',
      value: k + Math.sin(step * step + k) / 100,
      step,
      timestamp: step + 1,
    }))
    await post(cluster, 'runs/log-batch', { run_id, metrics })
  }
  await page.goto('about:blank')
  await page.goto(`${cluster.url}/#/compare?${new URLSearchParams(ids.map((id) => ['run', id]))}`)
  const plot = page.locator('.u-over').first()
  const { width = 0, height = 0 } = (await plot.boundingBox()) ?? {}
  for (let x = 1; x <= 20; x++) {
    await plot.hover({ position: { x: (width * x) / 21, y: height / 2 } })
    await expect
      .poll(() => page.locator('.pointed:visible').allTextContents())
      .toEqual([expect.stringMatching(/^noisy-1: /)])
  }
})

test('an experiment that is deleted or unknown is not called empty', async () => {
  const experiment_id = await createExperiment(cluster, 'abandoned')
  await post(cluster, 'experiments/delete', { experiment_id })
  await page.goto(`${cluster.url}/#/runs?experiment=${experiment_id}`)
  await page.getByText('The experiment abandoned has been deleted').waitFor()
  await page.goto(`${cluster.url}/#/runs?experiment=987654`)
  await page.getByRole('alert').filter({ hasText: '987654' }).waitFor()
})
