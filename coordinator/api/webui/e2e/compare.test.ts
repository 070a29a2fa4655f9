import { readFileSync } from 'node:fs'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { createRun, post } from './client'
import { Cluster } from './cluster'
import { runGrid, searchJob, simulateEvents } from './showcase'

let cluster: Cluster
let browser: Browser
let page: Page
let ranked: { id: string; nickname: string; best: { valid_auc: number } }[]
let unfinished: string

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  simulateEvents(cluster)
  const runs = runGrid(cluster, 'grid')
  ranked = JSON.parse(cluster.run('job', 'compare', '-o', 'json', ...runs)).runs
  page = await browser.newPage({ bypassCSP: true, viewport: { width: 1440, height: 900 } })
}, 180_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

const rows = () => page.getByRole('table', { name: /^Runs/ }).locator('tbody tr')
const nickname = (rank: number) => ranked.at(rank)?.nickname ?? ''

test('the best of 20 runs is found, and why it is better', async () => {
  await page.goto(cluster.url)
  await page.getByRole('link', { name: 'Compare', exact: true }).click()
  await page.getByRole('link', { name: 'grid', exact: true }).click()
  const best = page.getByRole('region', { name: 'Best run' })
  await best.getByRole('heading', { name: `${ranked[0]?.id} ${nickname(0)}` }).waitFor()
  expect(ranked[0]?.best.valid_auc).toBe(Math.max(...ranked.map((r) => r.best.valid_auc)))
  await best.getByText(/significantly better than \d+ runs/).waitFor()
  const why = best.getByRole('listitem').first()
  expect(await why.locator('code').textContent()).toBe('train.lr')
  const rate = await rows().first().locator('[data-head="train.lr"]').textContent()
  expect(await why.getByRole('term').first().textContent()).toBe(rate)

  await expect.poll(() => rows().getByRole('link').allTextContents()).toEqual(ranked.map((r) => r.id))
  await expect.poll(() => rows().last().textContent()).toMatch(/−0\.\d{4} worse−0\.\d{4} to −0\.\d{4}/)
  const heads = await page.getByRole('columnheader').allTextContents()
  expect(heads.slice(0, 5)).toEqual(['Run', 'train.batch', 'train.lr', 'Validation AUC', 'Test AUC'])
})

test('pointing at a curve names its run and value', async () => {
  const plot = page.locator('.u-over')
  const { width = 0, height = 0 } = (await plot.boundingBox()) ?? {}
  const tip = page.locator('.pointed')
  // Move the mouse down the right edge until it reaches the highest curve at the last epoch.
  for (let y = 1; y < height && !(await tip.isVisible()); y += 4)
    await plot.hover({ position: { x: width - 1, y } })
  const [, name, value] = (await tip.textContent())?.match(/^(\S+): (0\.\d{4}), epoch 4$/) ?? []
  const epochs = JSON.parse(cluster.run('job', 'metrics', '-o', 'json', name ?? '')).stages[0].epochs
  expect(value).toBe(epochs[3].valid_auc.toFixed(4))
  await expect.poll(() => page.locator('tr.marked').getByRole('link').textContent()).toBe(name)
})

test('a run gets a star, a name and a note, which the command line has too', async () => {
  const best = rows().first() // another run may have the same generated nickname
  await best.getByRole('button', { name: `Star ${nickname(0)}` }).press('Enter')
  await best.getByRole('button', { name: `Star ${nickname(0)}`, pressed: true }).waitFor()
  await best.getByRole('button', { name: `Note on ${nickname(0)}` }).click()
  await page.getByRole('dialog').getByLabel('Nickname').fill('the winner')
  await page.getByRole('dialog').getByLabel('Note').fill('for the spring term')
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click()
  await page.getByRole('alert').filter({ hasText: 'nickname "the winner" is invalid' }).waitFor()
  await page.getByRole('dialog').getByLabel('Nickname').fill('winner')
  await page.keyboard.press('Enter')
  await rows().first().getByText('for the spring term').waitFor()
  expect(cluster.run('job', 'status', 'winner')).toMatch(/note: for the spring term\n\* winner, submitted/)

  cluster.run('job', 'note', ranked.at(-1)?.id ?? '', 'too slow')
  await rows().last().getByText('too slow').waitFor()
  await page.goto(`${cluster.url}/#/jobs`)
  await page.getByLabel('Starred').check()
  await expect.poll(() => page.locator('tbody th a').allTextContents()).toEqual([ranked[0]?.id])
})

test('a run that goes on is marked, and is not first however good it is', async () => {
  const file = JSON.parse(cluster.run('job', 'status', '-o', 'json', 'winner')).spec
  unfinished = cluster.submit(
    file.replace(/epochs: \d+/, 'epochs: 100000').replace(/patience: \d+/, 'patience: 0'),
  )
  await page.goto(`${cluster.url}/#/compare?job=${unfinished}&job=${ranked.at(-1)?.id}`)
  const aucs = async () =>
    (await rows().locator('small.narrow').allTextContents()).map((t) => Number(t.split(' ')[1]))
  await expect.poll(async () => ((await aucs())[1] ?? 0) > ((await aucs())[0] ?? 1)).toBe(true)
  await expect.poll(() => rows().last().textContent()).toMatch(/running.*unfinished/)

  await page.goto(cluster.url)
  const running = page.getByRole('region', { name: 'Running now' })
  await running.getByText(/^epoch \d+ of at most 100000/).waitFor()
  await running.getByText(/^ran for .*, waited /).waitFor()
  cluster.run('job', 'stop', unfinished)
})

test('the screen of a plain training has its warning, baselines, skills and predictions', async () => {
  await page.goto(`${cluster.url}/#/jobs/${ranked.at(-1)?.id}`)
  await page.getByText('Warning: the model is no better than a logistic regression').waitFor()
  const status = cluster.run('job', 'status', nickname(-1))
  const logistic = page.getByRole('row', { name: /^Logistic regression/ })
  expect(status).toMatch(new RegExp(`logistic +${await logistic.getByRole('cell').first().textContent()}`))
  await page
    .getByRole('row', { name: /skill.* 1 (row|event)/ })
    .filter({ hasText: 'events.csv' })
    .waitFor()

  const skills = page.getByRole('table', { name: 'Model performance by skill' }).locator('tbody tr')
  await expect.poll(() => skills.count()).toBe(8)
  const counted = await skills.locator('[data-head="Predicted answers"]').allTextContents()
  const answers = counted.reduce((sum, text) => sum + Number(text.replace(',', '')), 0)
  expect(status).toContain(`${answers.toLocaleString('en')} answers predicted`)
  expect(JSON.parse(cluster.run('job', 'report', '-o', 'json', nickname(-1))).by_skill).toHaveLength(8)

  const saved = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Download predictions' }).click()
  const lines = readFileSync(await (await saved).path(), 'utf8')
    .trim()
    .split('\n')
  expect(lines).toHaveLength(1 + answers)
})

test.each([
  [390, 'dark'],
  [1440, 'light'],
] as const)('runs can be compared by everybody, at %i px, %s', async (width, colorScheme) => {
  await page.setViewportSize({ width, height: 900 })
  await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
  for (const hash of ['', `jobs/${ranked.at(-1)?.id}`, 'compare?name=grid']) {
    await page.goto(`${cluster.url}/#/${hash}`)
    await awaitScreen(page)
    await expectAccessible(page)
  }
  const setting = await page.getByRole('columnheader', { name: 'train.batch' }).boundingBox()
  expect((setting?.x ?? width) + (setting?.width ?? 0)).toBeLessThan(width)
})

test("a job's trials are a table, and its gates do not push the AUCs off the screen", async () => {
  const job = cluster.submit(searchJob)
  cluster.run('job', 'wait', job)
  await page.goto(`${cluster.url}/#/runs?experiment=0`)
  await page.getByRole('link', { name: '2 trials' }).click()
  const trials: { value: number }[] = JSON.parse(cluster.run('tune', 'trials', '-o', 'json', job))
  const aucs = trials
    .map((t) => t.value.toFixed(4))
    .sort()
    .reverse()
  const cells = page.getByRole('table', { name: 'Trials' }).locator('[data-head="Validation AUC"]')
  await expect.poll(() => cells.allTextContents()).toEqual(aucs)
  const best = page.getByRole('region', { name: 'Best trial' })
  const rate = await page.locator('[data-head="train.lr"]').first().textContent()
  expect(await best.getByRole('definition').allTextContents()).toEqual([aucs[0], rate])
  await best
    .getByRole('img', { name: /by train\.lr/ })
    .getByText(`best: ${rate}`)
    .waitFor()
  expect(
    await best
      .getByRole('img', { name: /by trial/ })
      .locator('circle')
      .count(),
  ).toBe(2)
  expect(await page.getByText('importance').count()).toBe(0)
  await expectAccessible(page)

  await page.goto(`${cluster.url}/#/compare?run=${job}&run=${ranked[0]?.id}`)
  await page.getByRole('columnheader', { name: 'gates.auc' }).waitFor()
  await page.getByRole('heading', { name: 'Effect of each setting' }).waitFor()
  const effects = page.getByRole('region', { name: 'Best run' }).locator('code')
  await expect.poll(() => effects.allTextContents()).toContain('model.kind')
  expect((await effects.allTextContents()).join()).not.toContain('gates.')
  const auc = await page.getByRole('columnheader', { name: /^Test AUC vs/ }).boundingBox()
  expect((auc?.x ?? 1440) + (auc?.width ?? 0)).toBeLessThan(1440)
})

test('no run is the best if the runs were validated on different students', async () => {
  const file = JSON.parse(cluster.run('job', 'status', '-o', 'json', 'winner')).spec
  const other = cluster.submit(file.replace(/test: [\d.]+/, 'test: 0.35'))
  cluster.run('job', 'wait', other)
  await page.goto(`${cluster.url}/#/compare?job=${other}&job=${ranked[0]?.id}&job=${ranked[1]?.id}`)
  await page.getByRole('heading', { name: 'No best run' }).waitFor()
  await rows().getByText('tested on different answers', { exact: true }).first().waitFor()
  expect(await page.getByText(/best validation AUC|Best run by/).count()).toBe(0)
  await page.getByRole('link', { name: /^Compare the 2 runs/ }).click()
  await page.getByRole('region', { name: 'Best run' }).getByText('winner').waitFor()
})

test("a job is compared with a client's run", async () => {
  const run = await createRun(cluster, '0', 'notebook', 1)
  const metrics = [1, 3].map((step) => ({ key: 'valid_auc', value: 0.6 + step / 100, step, timestamp: 1 }))
  await post(cluster, 'runs/log-batch', { run_id: run, metrics })
  await page.goto(`${cluster.url}/#/compare?run=${run}&run=${ranked[1]?.id}&run=gone&metric=valid_auc`)
  await page
    .getByRole('img', {
      name: new RegExp(`notebook: 2 values .*; ${ranked[1]?.id} ${nickname(1)}: 4 values`),
    })
    .waitFor()
  await page.getByText('do not exist: gone').waitFor()
})

test('a comparison keeps its other jobs when a job is deleted', async () => {
  await page.goto(`${cluster.url}/#/compare?job=${ranked[2]?.id}&job=${unfinished}`)
  await expect.poll(() => rows().count()).toBe(2)
  cluster.run('job', 'delete', unfinished)
  await page.getByText(`do not exist: ${unfinished}`).waitFor()
  expect(await rows().getByRole('link').allTextContents()).toEqual([ranked[2]?.id])
})

test.each([
  [3, 'jobs/'],
  [4, 'compare?job='],
])('a view that was opened by a nickname survives its change: %i, %s', async (rank, view) => {
  await page.goto(`${cluster.url}/#/${view}${nickname(rank)}`)
  await page.waitForURL(`${cluster.url}/#/${view}${ranked[rank]?.id}`)
  cluster.run('job', 'nickname', nickname(rank), `renamed-${rank}`)
  await page.getByText(`renamed-${rank}`).first().waitFor()
})
