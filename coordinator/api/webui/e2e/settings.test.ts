// The tables, the CSV files and MLflow must show the same settings, and the CLI and the web UI the same best run.

import { readFileSync } from 'node:fs'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { LoggedRun } from '../src/lib/mlflow'
import { launch } from './browser'
import { Cluster } from './cluster'

let cluster: Cluster
let browser: Browser
let page: Page
const ids = { dkt: '', rekt: '', resampled: '' }

function train(more: string): string {
  const id = cluster.submit(`name: settings\ndata: {events: events.csv}\n${more}`)
  cluster.run('job', 'wait', id)
  return id
}

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(1), launch()])
  page = await browser.newPage({ viewport: { width: 1360, height: 900 } })
  cluster.run('data', 'simulate', '--students', '100', '--skills', '4', 'events.csv')
  const dkt = 'model: {hidden: 8, embed: 8}\ntrain: {epochs: 2, lr: 0.01, batch: 8}'
  ids.dkt = train(dkt)
  ids.rekt = train('kind: pipeline\npriority: 5\nfeatures: {skip: true}\nmodel: {kind: rekt, hidden: 32}')
  ids.resampled = train(`${dkt}\nsplit: {valid: 0.1}`)
}, 180_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

// readSettings returns the columns with a dot in their names from a job's row of a CSV file without quoted fields.
function readSettings(csv: string, id: string): Record<string, string | undefined> {
  const [head = [], ...rows] = csv.split(/\r?\n/).map((line) => line.split(','))
  const row = rows.find(([job]) => job === id) ?? []
  return Object.fromEntries(head.flatMap((key, k) => (key.includes('.') ? [[key, row[k]]] : [])))
}

async function showComparison(...jobs: string[]): Promise<void> {
  await page.goto('about:blank')
  await page.goto(`${cluster.url}/#/compare?${new URLSearchParams(jobs.map((id) => ['job', id]))}`)
}

test.each(['dkt', 'rekt'] as const)('every view has the same settings for the %s job', async (kind) => {
  const id = ids[kind]
  const compare = (...flags: string[]) => cluster.run('job', 'compare', ...flags, ids.dkt, ids.rekt)
  const csv = compare('-o', 'csv')
  const settings = readSettings(csv, id)
  const { result } = JSON.parse(cluster.run('job', 'status', '-o', 'json', id))
  expect(settings).toMatchObject({
    'model.kind': kind,
    'train.epochs': String(result.epochs),
    'train.batch': String(result.batch),
    'train.lr': String(result.learning_rate),
  })
  expect(csv).not.toContain('priority')

  await showComparison(ids.dkt, ids.rekt)
  const saved = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Download CSV' }).click()
  expect(readSettings(readFileSync(await (await saved).path(), 'utf8'), id)).toEqual(settings)

  const response = await fetch(`${cluster.url}/api/2.0/mlflow/runs/get?run_id=${id}`)
  const logged: LoggedRun = (await response.json()).run
  for (const [key, value] of Object.entries(settings))
    expect(logged.data.params?.find((p) => p.key === key)?.value ?? '', key).toBe(value)

  const printed = compare()
    .split('\n')
    .map((line) => line.split(/ +/))
  const column = printed[0]?.indexOf(id) ?? -1
  const row = page.locator('tbody tr', { hasText: id })
  for (const key of ['model.kind', 'model.embed', 'train.epochs', 'train.batch', 'train.lr']) {
    const want = settings[key] || 'n/a'
    expect(printed.find(([name]) => name === key)?.[column], key).toBe(want)
    expect(await row.locator(`[data-head="${key}"]`).textContent(), key).toBe(want)
  }
})

test('a training job and a pipeline with the same file and split have a best run', async () => {
  const { runs } = JSON.parse(cluster.run('job', 'compare', '-o', 'json', ids.dkt, ids.rekt))
  expect(cluster.run('job', 'compare', ids.dkt, ids.rekt)).toContain(`validation AUC: ${runs[0].id}`)
  await showComparison(ids.dkt, ids.rekt)
  await page.getByRole('region', { name: 'Best run' }).getByRole('link', { name: runs[0].id }).waitFor()
})

test('no run is the best if only the validation students differ', async () => {
  const reason = 'validated on different students'
  const printed = cluster.run('job', 'compare', ...Object.values(ids))
  expect(printed).toContain(reason)
  expect(printed).not.toContain('Best run')
  await showComparison(...Object.values(ids))
  await page.getByText(reason).waitFor()
  expect(await page.getByText(/best validation AUC|Best run by|Effect of each/).count()).toBe(0)
  await page.getByRole('link', { name: /^Compare the 2 runs/ }).click()
  await page.getByRole('region', { name: 'Best run' }).waitFor()
})
