// The screen of one run. These tests run under the real content security policy.

import { readFileSync } from 'node:fs'
import type { Browser, Download, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { createExperiment, createRun, post } from './client'
import { Cluster } from './cluster'

const script = "<script>localStorage.setItem('ran', 'yes')</script>"
const html = `<!doctype html><h1>Report</h1>${script}`
const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="600" height="300"><path d="M0 300Q0 0 600 0" fill="none" stroke="teal"/>${script}</svg>`
const png = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
)
const figure = 'Größe 5%? #1.png'

const files = {
  [`plots/${figure}`]: png,
  'roc.svg': svg,
  'report.html': html,
  'scores.csv': 'name,,auc\n"tree, deep",<b>x</b>,0.74\n',
  'scores.tsv': 'name\t\tauc\ntree, deep\t<b>x</b>\t0.74\n',
  'scores.json': '{"columns":["name","","auc"],"data":[["tree, deep","<b>x</b>",0.74]]}',
  'train.log': 'a line of the log\n'.repeat(30_000),
  'empty.txt': '',
  'weights.bin': 'x',
}

let cluster: Cluster
let browser: Browser
let page: Page
let experiment: string
let parent: string
let run: string

async function upload(root: string, path: string, body: string | typeof png): Promise<void> {
  const escaped = path.split('/').map(encodeURIComponent).join('/')
  const url = `${cluster.url}/api/2.0/mlflow-artifacts/artifacts/${experiment}/${root}/artifacts/${escaped}`
  expect((await fetch(url, { method: 'PUT', body })).status).toBe(200)
}

const points = (key: string, values: (number | string)[]) =>
  values.map((value, step) => ({ key, value, step, timestamp: 1 }))

async function logModel(): Promise<void> {
  const fields = { experiment_id: experiment, name: 'tree', source_run_id: run }
  const { model } = await post<{ model: { info: { model_id: string } } }>(cluster, 'logged-models', fields)
  await upload(`models/${model.info.model_id}`, 'MLmodel', 'flavors: {sklearn: {}}')
  await post(cluster, 'registered-models/create', { name: 'churn' })
  await post(cluster, 'model-versions/create', { name: 'churn', source: `models:/${model.info.model_id}` })
  await post(cluster, 'registered-models/alias', { name: 'churn', version: '1', alias: 'champion' })
}

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.alone(), launch()])
  experiment = await createExperiment(cluster, 'churn')
  parent = await createRun(cluster, experiment, 'sweep', 5)
  run = await createRun(cluster, experiment, 'trial', 4)
  const losses = Array.from({ length: 40 }, (_, k) => (k === 20 ? 'NaN' : 1 / (k + 1)))
  await post(cluster, 'runs/log-batch', {
    run_id: run,
    tags: [{ key: 'mlflow.parentRunId', value: parent }],
    metrics: [
      ...points('loss', losses),
      ...points('grad_norm', [1, 2, 8, 'Infinity', 'Infinity']),
      ...points('auc', [0.74]),
      ...points('f1', ['NaN']),
    ],
  })
  await Promise.all(Object.entries(files).map(([path, body]) => upload(run, path, body)))
  const metrics = Array.from({ length: 300 }, (_, k) => points(`layer${k}/norm`, [1, 2, 3])).flat()
  await post(cluster, 'runs/log-batch', { run_id: parent, metrics })
  await logModel()
  page = await (await browser.newContext()).newPage()
}, 60_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

const show = (query = '') => page.goto(`${cluster.url}/#/runs/${run}${query}`)
const click = (name: string) => page.getByRole('link', { name, exact: true }).click()
const image = (name: string) => page.getByRole('img', { name, exact: true })
const widthOf = (img: Locator) => img.evaluate((e: HTMLImageElement) => e.naturalWidth)

async function downloaded(from: Page, start: () => Promise<unknown>): Promise<Download> {
  const [download] = await Promise.all([from.waitForEvent('download'), start()])
  return download
}

test('a click shows a figure, and the URL keeps its path', async () => {
  await show()
  await click('plots/')
  await click(figure)
  await expect.poll(() => widthOf(image(figure))).toBe(1)
  await page.reload()
  await expect.poll(() => widthOf(image(figure))).toBe(1)
  const download = await downloaded(page, () => page.getByRole('button', { name: 'Download' }).click())
  expect(readFileSync(await download.path())).toEqual(png)
})

test('the keyboard keeps its place when a directory is opened', async () => {
  await show('?folder=plots')
  await page.getByRole('link', { name: 'Parent directory' }).press('Enter')
  await page.getByRole('link', { name: 'plots/' }).waitFor()
  await expect.poll(() => page.locator(':focus').textContent()).toBe('Artifacts')
  await page.keyboard.press('Tab')
  await expect.poll(() => page.locator(':focus').textContent()).toBe('plots/')
})

test.each(['scores.csv', 'scores.tsv', 'scores.json'])('%s is shown as a table', async (name) => {
  await show()
  await click(name)
  await expect
    .poll(() => page.getByRole('table', { name }).locator('th, td').allTextContents())
    .toEqual(['name', 'Column 2', 'auc', 'tree, deep', '<b>x</b>', '0.74'])
})

test('a preview follows new content of the same size', async () => {
  await upload(run, 'auc.txt', 'AUC 0.71')
  await show('?file=auc.txt')
  await page.getByText('AUC 0.71').waitFor()
  await upload(run, 'auc.txt', 'AUC 0.74')
  await page.getByText('AUC 0.74').waitFor()
})

test('only the beginning of a large file is read', async () => {
  const [response] = await Promise.all([
    page.waitForResponse((r) => r.url().endsWith('/artifacts/train.log')),
    show('?file=train.log'),
  ])
  expect(response.headers()['content-range']).toBe('bytes 0-262144/540000')
  await page.getByText('The preview is limited to the first 256.0 KiB').waitFor()
})

test.each([
  ['empty.txt', 'The file is empty.'],
  ['weights.bin', 'This type of file has no preview.'],
  ['gone.txt', 'The file gone.txt does not exist.'],
])('%s explains why it has no preview', async (name, text) => {
  await show(`?file=${name}`)
  await page.getByText(text).waitFor()
})

test('uploaded HTML and SVG do not run in the preview, in a new tab or at their own address', async () => {
  await show('?file=report.html')
  await page.getByText(html).waitFor()
  await click('roc.svg')
  await expect.poll(() => widthOf(image('roc.svg'))).toBe(600)
  const tab = await page.context().newPage()
  await tab.goto((await image('roc.svg').getAttribute('src')) ?? '')
  expect(await tab.evaluate('window.origin')).toBe('null')
  for (const name of ['report.html', 'roc.svg']) {
    for (const path of [
      `/get-artifact?run_id=${run}&path=${name}`,
      `/api/2.0/mlflow-artifacts/artifacts/${experiment}/${run}/artifacts/${name}`,
    ]) {
      const download = await downloaded(tab, () => expect(tab.goto(cluster.url + path)).rejects.toThrow())
      expect(download.suggestedFilename()).toBe(name)
    }
  }
  await tab.close()
  expect(await page.evaluate('localStorage.getItem("ran")')).toBeNull()
})

test('all metrics are shown, with NaN and infinity marked', async () => {
  await show()
  await expect
    .poll(() => page.getByRole('region', { name: 'Latest values' }).locator('dt, dd').allTextContents())
    .toEqual(['auc', '0.74', 'f1', '! NaN', 'grad_norm', '! Infinity', 'loss', '0.025'])
  await page.getByRole('img', { name: 'loss: 39 values from 1.000 to 0.025' }).waitFor()
  await page.getByText('NaN at step 20').waitFor()
  await page.getByText('Infinity 2 times, first at step 3').waitFor()
})

test('a comparison omits infinite values, and draws a run that has one point', async () => {
  const short = await createRun(cluster, experiment, 'short', 3)
  await post(cluster, 'runs/log-batch', { run_id: short, metrics: points('grad_norm', [5]) })
  await page.goto(`${cluster.url}/#/compare?run=${run}&run=${short}&metric=grad_norm`)
  const chart = page.getByRole('img', { name: 'trial: 3 values from 1.000 to 8.000' })
  await page.getByText('Not drawn: NaN or infinite values of trial.').waitFor()
  expect(await page.getByRole('table', { name: 'Latest metrics' }).innerText()).toMatch(
    /grad_norm\s+Infinity/,
  )
  const hasSecondColor = (canvas: HTMLCanvasElement) => {
    const color = getComputedStyle(canvas).getPropertyValue('--line-2').trim()
    const rgb = [1, 3, 5].map((k) => Number.parseInt(color.slice(k, k + 2), 16))
    const pixels = canvas.getContext('2d')?.getImageData(0, 0, canvas.width, canvas.height).data
    return pixels?.some((_, k) => k % 4 === 0 && rgb.every((part, n) => pixels[k + n] === part))
  }
  await expect.poll(() => chart.locator('canvas').evaluate(hasSecondColor)).toBe(true)
})

test('a logged model has its versions, aliases and files', async () => {
  await show()
  const models = page.getByRole('region', { name: 'Logged models' })
  await models.getByRole('link', { name: 'churn@1' }).waitFor()
  await models.getByText('@champion').waitFor()
  await click('Files of tree')
  await click('MLmodel')
  await page.getByText('flavors: {sklearn: {}}').waitFor()
  await click('Artifacts of the run')
  await page.getByRole('link', { name: 'roc.svg' }).waitFor()
})

test('the parent run is a link away, and its 300 metrics take one request', async () => {
  const requests: string[] = []
  page.on(
    'request',
    (r) => r.url().includes('/metrics/') && r.url().includes(parent) && requests.push(r.url()),
  )
  await show()
  await click('sweep')
  await awaitScreen(page, 'sweep')
  const curves = () => page.getByRole('figure').count()
  await page.getByRole('button', { name: 'Show more curves (288 left)' }).waitFor()
  await expect.poll(() => page.locator('figcaption').nth(2).textContent()).toBe('layer2/norm')
  await page.getByLabel('Search metrics').fill('layer29')
  await expect.poll(curves).toBe(11)
  expect(page.url()).toContain('metric=layer29')
  expect(requests).toHaveLength(1)
})

test.each([
  [390, 'dark', 'scores.csv'],
  [1440, 'light', 'roc.svg'],
] as const)('the screen is accessible at %i px, %s', async (width, colorScheme, file) => {
  // axe-core is injected as an inline script, which the policy forbids.
  const checked = await browser.newPage({ bypassCSP: true, colorScheme, viewport: { width, height: 900 } })
  await checked.goto(`${cluster.url}/#/runs/${run}?file=${file}`)
  await checked.getByText('@champion').waitFor()
  await checked.getByRole('heading', { name: file }).waitFor()
  await awaitScreen(checked, 'trial')
  await expectAccessible(checked)
  await checked.close()
})
