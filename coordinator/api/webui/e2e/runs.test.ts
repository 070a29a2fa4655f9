import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { createExperiment, createRun, logChurn, post } from './client'
import { Cluster } from './cluster'
import { logSearch } from './search'

let cluster: Cluster
let browser: Browser
let page: Page
let churn: { experiment: string; run: string }

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.alone(), launch()])
  churn = await logChurn(cluster)
  page = await browser.newPage({ bypassCSP: true, timezoneId: 'UTC' })
}, 60_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

const names = () => page.locator('tbody .run-link').allTextContents()
const expectNames = (...wanted: string[]) => expect.poll(names).toEqual(wanted)

async function readTimes(): Promise<{ last_logged_time: number; end_time?: number }> {
  return (await (await fetch(`${cluster.url}/api/2.0/mlflow/runs/get?run_id=${churn.run}`)).json()).run.info
}

test("the newest experiment's runs are listed, and filtered", async () => {
  await page.goto(`${cluster.url}/#/runs`)
  await expectNames('deeper', 'wider', 'baseline')
  expect(page.url()).toContain(`experiment=${churn.experiment}`)
  await page.getByRole('row', { name: /deeper running last logged .* 0.2071 3e-7 0.05 / }).waitFor()

  const filter = page.getByLabel('Filter')
  await filter.fill('colour.red > 1')
  await filter.press('Enter')
  await page.getByRole('alert').filter({ hasText: 'colour' }).waitFor()
  await filter.fill('metrics.loss < 0.4')
  await filter.press('Enter')
  await expectNames('deeper', 'wider')
  await page.getByLabel('Only running').check()
  await expectNames('deeper')
  await filter.fill('metrics.loss > 0.4')
  await filter.press('Enter')
  await page.getByText('No matching runs').waitFor()
})

test('an empty experiment says how to log, and new runs come by themselves, in pages', async () => {
  const experiment = await createExperiment(cluster, 'sweep')
  await page.goto(`${cluster.url}/#/runs?experiment=${churn.experiment}`)
  await page.getByLabel('Experiment').selectOption({ label: 'sweep' })
  await page.getByText(`export MLFLOW_TRACKING_URI=${cluster.url}`).waitFor()
  const trials = Array.from({ length: 52 }, (_, k) => `trial-${k}`)
  await Promise.all(trials.map((name, k) => createRun(cluster, experiment, name, k)))
  await expectNames(...trials.slice(0, 50))
  await page.getByRole('link', { name: 'Older runs' }).click()
  await expectNames(...trials.slice(50))
  await page.getByRole('link', { name: 'Newest runs' }).click()
  await expectNames(...trials.slice(0, 50))
})

test('a training of cohort links to its job', async () => {
  cluster.run('data', 'simulate', '--students', '20', 'events.csv')
  const columns = 'student: user_id, skill: skill_id, correct: correct, time: order_id'
  const job = cluster.submit(`name: own\ndata: {events: events.csv, columns: {${columns}}}\n`)
  await page.getByLabel('Experiment').selectOption('0')
  await expect.poll(() => page.locator('tbody th a').allTextContents()).toEqual([job])
  await page.locator('tbody th a').click()
  await awaitScreen(page, job)
})

const column = (name: string) => page.getByRole('columnheader').getByRole('button', { name, exact: true })
const firstNames = (n: number) => async () => (await names()).slice(0, n)
let search: Awaited<ReturnType<typeof logSearch>>

test('200 runs are sorted by a metric, the best three are compared, and a logged figure is opened', async () => {
  search = await logSearch(cluster)
  await page.goto(`${cluster.url}/#/runs?experiment=${search.experiment}`)
  await expectNames('search', 'baseline')
  await page.getByText('202 runs').waitFor()
  await column('val_auc').press('Enter')
  await expect.poll(firstNames(50)).toEqual(search.ranked.slice(0, 50))
  await page.keyboard.press('Enter') // the header has kept the focus
  await expect.poll(firstNames(2)).toEqual(['baseline', search.ranked.at(-1)])
  await page.keyboard.press('Enter')
  await expect.poll(firstNames(50)).toEqual(search.ranked.slice(0, 50))
  await page.getByRole('link', { name: 'Next page' }).click()
  await expectNames(...search.ranked.slice(50, 100))
  await page.goBack()

  const best = search.ranked.slice(0, 3)
  for (const [k, name] of best.entries()) {
    await page.getByRole('checkbox', { name: `Select ${name}`, exact: true }).press('Space')
    await page.getByRole('link', { name: `Compare ${k + 1} run` }).waitFor()
  }
  await page.getByRole('link', { name: 'Compare 3 runs' }).click()
  const differing = page.getByRole('table', { name: 'Parameters that differ' })
  await expect
    .poll(() => differing.getByRole('columnheader').allTextContents())
    .toEqual(['Parameter', ...best])
  await expect.poll(() => differing.getByRole('rowheader').allTextContents()).toEqual(['hidden', 'lr'])
  await page.getByText('1 identical parameter').waitFor()
  await page.getByRole('img', { name: /^val_auc by lr: 3 runs/ }).waitFor()
  const curves = best.map((name) => `${name}: 10 values`).join('.*')
  await page.getByRole('img', { name: new RegExp(`^val_auc\\. ${curves}`) }).waitFor()
  await page.getByRole('img', { name: new RegExp(`^loss\\. ${curves}`) }).waitFor()
  await expectAccessible(page)

  await page
    .getByRole('link', { name: best[0] ?? '', exact: true })
    .first()
    .click()
  await awaitScreen(page, best[0])
  await page.getByRole('link', { name: 'roc.png', exact: true }).click()
  const figure = page.getByRole('img', { name: 'roc.png', exact: true })
  await expect.poll(() => figure.evaluate((img) => Reflect.get(img, 'naturalWidth'))).toBe(1)
})

test('chosen columns and their order are kept in the URL, and parameters are sorted as numbers', async () => {
  await page.goto(`${cluster.url}/#/runs?experiment=${search.experiment}&parent=${search.parent}`)
  await page.getByRole('button', { name: 'Columns', exact: true }).click()
  await page.getByRole('checkbox', { name: 'optimizer' }).click()
  await column('optimizer').waitFor()
  await page.getByRole('checkbox', { name: 'loss' }).click()
  await column('loss').waitFor({ state: 'detached' })
  await column('hidden').click()
  await page.waitForURL(/sort=params.hidden/)
  await page.reload()
  await expect
    .poll(() => page.locator('thead button').allTextContents())
    .toEqual(['Run', 'val_auc', 'hidden', 'lr', 'optimizer', 'Started'])
  await expect.poll(() => page.locator('[data-head="hidden"]').first().textContent()).toBe('32')
})

test.each([
  [390, 'dark'],
  [1440, 'light'],
] as const)(
  'nested runs are a tree, and child runs are a table, at %i px, %s',
  async (width, colorScheme) => {
    await page.setViewportSize({ width, height: 900 })
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    await page.goto(`${cluster.url}/#/runs?experiment=${search.experiment}`)
    await page.getByRole('button', { name: 'Child runs of search', expanded: false }).press('Enter')
    const trials = Array.from({ length: 50 }, (_, k) => `trial-${199 - k}`)
    await expectNames('search', ...trials.slice(0, 20), 'baseline')
    await page.getByRole('button', { name: 'Columns', exact: true }).click()
    await page.getByRole('group', { name: 'Metrics' }).waitFor()
    await expectAccessible(page)
    await page.getByRole('link', { name: '200 child runs' }).click()
    await page.getByRole('heading', { name: 'Child runs of search' }).waitFor()
    await expectNames(...trials)
  },
)

test('an external version links to its run, which shows what it has logged', async () => {
  await post(cluster, 'registered-models/create', { name: 'churn' })
  await post(cluster, 'model-versions/create', {
    name: 'churn',
    source: 's3://models/churn',
    run_id: churn.run,
  })
  await page.goto(`${cluster.url}/#/models/churn`)
  expect(await page.getByRole('link', { name: 'view run' }).getAttribute('href')).toBe(`#/runs/${churn.run}`)
  await page.getByRole('link', { name: 'churn @1' }).click()
  await page.getByRole('link', { name: churn.run }).click()
  await awaitScreen(page, 'deeper')
  for (const text of ['adamw', 'churn/train.py', 'training · 5f2c91aa', 'notes.txt']) {
    await page.getByText(text).waitFor()
  }
  await page.getByText('12 B', { exact: true }).waitFor() // as a substring, it also matches "05:08:12 by"
  expect(await page.getByRole('button', { name: 'Mark as killed' }).count()).toBe(0)
  await page.getByRole('img', { name: 'loss: 99 values from 1.200 to 0.207' }).waitFor()
  await page.getByRole('img', { name: 'valid_auc: 2 values' }).waitFor()
  await post(cluster, 'runs/log-metric', {
    run_id: churn.run,
    key: 'valid_auc',
    value: 0.8,
    timestamp: Date.now(),
  })
  await page.getByRole('img', { name: 'valid_auc: 3 values' }).waitFor()
  await page.getByRole('link', { name: 'model/' }).click()
  await page.getByText('1.5 KiB').waitFor()
  await page.getByRole('link', { name: 'Parent directory' }).click()
  await page.getByText('notes.txt').waitFor()
})

test.each([
  [390, 'light', 24, '1 d'], // the text is longer with a date
  [1280, 'dark', 3, '3 h'],
] as const)('a silent run says since when, at %i px, %s', async (width, colorScheme, hours, age) => {
  const logged = (await readTimes()).last_logged_time
  await page.clock.setFixedTime(logged + hours * 3_600_000)
  await page.setViewportSize({ width, height: 900 })
  await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
  await page.goto(`${cluster.url}/#/runs?experiment=${churn.experiment}`)
  const time = new Date(logged).toISOString().slice(11, 16)
  const silence = page.getByText(new RegExp(`nothing logged since (\\d+ \\w+ \\d+, )?${time}, ${age} ago`))
  await silence.waitFor()
  await expectAccessible(page)
  await page.getByRole('link', { name: 'deeper' }).click()
  await awaitScreen(page, 'deeper')
  await silence.waitFor()
  await expectAccessible(page)
})

test('a silent run that is marked as killed ends when it last logged', async () => {
  const logged = (await readTimes()).last_logged_time
  await page.getByRole('button', { name: 'Mark as killed' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Mark as killed' }).click()
  await page.getByText('■ killed').waitFor()
  await expect.poll(() => page.getByText('nothing logged since').count()).toBe(0)
  expect((await readTimes()).end_time).toBe(logged)
})
