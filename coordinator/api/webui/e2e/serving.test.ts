import { execSync } from 'node:child_process'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { Cluster } from './cluster'
import { daily, distantHour } from './schedule'
import { countAnswers, deployCanary, model, sendAnswers } from './showcase'

const markup = '<img src=x onerror=document.body.remove()>'

let cluster: Cluster
let browser: Browser
let page: Page

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(), launch()])
  deployCanary(cluster)
  page = await browser.newPage({ bypassCSP: true }) // axe-core needs this; a Go test checks the CSP
}, 90_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

async function show(hash: string, heading: string): Promise<void> {
  await page.goto(`${cluster.url}/#/${hash}`)
  await awaitScreen(page, heading)
}

// confirm clicks the button `name`, fills in the dialog that opens, and clicks its button `label`.
async function confirm(name: string, label: string, fields: Record<string, string> = {}): Promise<void> {
  await page.getByRole('button', { name }).click()
  const dialog = page.getByRole('dialog')
  for (const [field, value] of Object.entries(fields)) await dialog.getByLabel(field).fill(value)
  await dialog.getByRole('button', { name: label }).click()
}

test('the example request gets a prediction and records nothing, and the table fits a small laptop', async () => {
  const laptop = await browser.newPage({ viewport: { width: 1100, height: 800 } })
  await laptop.goto(`${cluster.url}/#/serving`)
  const command = await laptop.getByText(`/new-student?model=${model}'`).innerText()
  const table = laptop.getByRole('region', { name: `Versions of ${model}` })
  expect(await table.evaluate((e) => e.scrollWidth - e.clientWidth)).toBe(0)
  await laptop.close()
  const response = JSON.parse(execSync(command, { encoding: 'utf8', stdio: 'pipe' }))
  expect(Object.keys(response.p)).toHaveLength(8)
  const { students } = await (await fetch(`${cluster.url}/v1/students`)).json()
  expect(students).toEqual([])
})

test('the Models screens show a rollout, with a link', async () => {
  const rollout = { name: 'rolling out: 10 % of students' }
  await show('models', 'Models')
  await page.locator('[data-head="Newest"]').getByRole('link', rollout).waitFor()
  await show(`models/${model}`, model)
  const row = page.getByRole('row', { name: `${model} @2` })
  await row.getByRole('link', rollout).waitFor()
  expect(await page.getByRole('link', rollout).count()).toBe(1)
  expect(await row.getByRole('button', { name: 'Promote' }).count()).toBe(0)
  await expectAccessible(page)
  await row.getByRole('link', rollout).click()
  await awaitScreen(page, 'Serving')
})

test('a canary gets its next step, and is rolled back', async () => {
  await show('serving', 'Serving')
  const shareOf = (version: number) =>
    page
      .getByRole('row', { name: `${model} @${version}` })
      .locator('[data-head="Students"]')
      .allInnerTexts()
  await expect.poll(() => shareOf(1)).toEqual(['90 %'])
  await expectAccessible(page)
  await confirm('Route 50 % to @2', 'Route 50 % to @2')
  await expect.poll(() => shareOf(2)).toEqual(['50 %'])
  await show(`models/${model}`, model)
  await confirm('Roll back', 'Roll back', { Reason: 'seen enough' })
  await show('serving', 'Serving')
  await expect.poll(() => shareOf(1)).toEqual(['100 %'])
})

test('a rolled-back version says who rolled it back, and is not preselected', async () => {
  await page.getByRole('button', { name: 'Deploy a version' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByRole('option', { name: /^2, rolled back, / }).waitFor({ state: 'attached' })
  expect(await dialog.getByRole('combobox', { name: 'Version' }).inputValue()).toBe('')
  await show(`models/${model}/2`, `${model}@2`)
  await page
    .locator('.verdict.wait')
    .getByText('This version was rolled back by browser: seen enough')
    .waitFor()
  expect(await page.getByText('passed its gates but').count()).toBe(0)
})

test('production and traffic are rolled back together', async () => {
  const token = join(cluster.folder, 'data', 'admin.token')
  const force = ['--force', '--reason', 'the exam', '--token-file', token]
  cluster.run('deploy', 'start', `${model}@2`, '--strategy', 'blue-green', ...force)
  await show(`models/${model}`, model)
  await page.getByText(`Version ${model} @2 is in production.`).waitFor()
  const forced = page.getByRole('listitem').filter({ hasText: 'the exam' })
  const { changes } = await (await fetch(`${cluster.url}/v1/models/${model}/history`)).json()
  const { actor } = changes.find((c: { reason?: string }) => c.reason === 'the exam')
  expect(actor).not.toBe('leader')
  await forced.getByText(`${actor} promoted version 2 to production`).waitFor()
  expect(cluster.run('model', 'history', model)).toMatch(new RegExp(`${actor} +the exam`))
  await confirm('Roll back', 'Roll back', { Reason: 'complaints' })
  await page.getByText(`Version ${model} @1 is in production.`).waitFor()
  const deployment = await (await fetch(`${cluster.url}/v1/deployments/${model}`)).json()
  expect(deployment.routes).toEqual([{ version: 1, percent: 100 }])
  await page.getByText('browser set the traffic of version 2 to 0 %').waitFor()
})

test('a version shows how it has predicted live answers', async () => {
  await sendAnswers(cluster, ['bob', 'eve', 'joe'], 20)
  await show('overview', 'Overview')
  const figures = page.getByRole('region', { name: `In production: ${model}` }).getByRole('term')
  await expect
    .poll(() => figures.allInnerTexts(), { timeout: 30_000 })
    .toEqual(['Test AUC', 'Recent answers'])
  await countAnswers(cluster)
  await show(`models/${model}/1`, `${model}@1`)
  await page.getByText(/histories have the answers that .* read up to/).waitFor()
  await page.getByText('AUC on 57 answers').waitFor() // a student's first answer is not predicted
  await page.getByRole('table', { name: 'Live answers by earlier answers' }).waitFor()
  await expectAccessible(page)
})

test('the traffic is charted, with the steps of rollouts', async () => {
  await show('serving', 'Serving')
  const chartsAfterRequest = async () => {
    await sendAnswers(cluster, ['bob'], 1) // the history starts only with the leader's first complete interval
    return page.getByRole('img', { name: /^(Requests per|Errors per|p99 latency)/ }).count()
  }
  await expect.poll(chartsAfterRequest, { interval: 1_000 }).toBe(3)
  await page.getByText(/^Rollout steps .*@1: 100 % at \d\d:\d\d$/).waitFor()
  await expectAccessible(page)
})

test("the request rate does not depend on the browser's clock", async () => {
  const tab = await browser.newPage()
  await tab.clock.setFixedTime(Date.now() + 3_600_000)
  await tab.goto(`${cluster.url}/#/serving`)
  const cell = tab.getByRole('row', { name: `${model} @1` }).locator('[data-head="Requests/s"]')
  const rateAfterRequests = async () => {
    await sendAnswers(cluster, ['bob'], 5)
    return Number(await cell.innerText())
  }
  await expect.poll(rateAfterRequests, { interval: 500 }).toBeGreaterThan(1)
  await tab.close()
})

test('a production version that has a part of the traffic is not said to be idle', async () => {
  const token = join(cluster.folder, 'data', 'admin.token')
  cluster.run('model', 'promote', `${model}@2`, '--force', '--reason', 'the exam', '--token-file', token)
  const note = page.getByText('Version 2 is in production, but does not serve.')
  await note.waitFor()
  const canary = ['--strategy', 'canary', '--canary', '50', '--hold', '1h']
  cluster.run('deploy', 'start', `${model}@2`, ...canary, '--detach')
  await page
    .getByRole('row', { name: `${model} @2` })
    .getByText('50 %')
    .waitFor()
  expect(await note.count()).toBe(0)
})

test('a version without replicas can be rolled back to', async () => {
  cluster.run('deploy', 'promote', model)
  cluster.run('deploy', 'stop', `${model}@1`)
  const first = page.getByRole('row', { name: `${model} @1` })
  await first.waitFor({ state: 'detached' })
  await page.getByRole('button', { name: `Roll back ${model}` }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Version 1 will serve all students again, once its replicas have started.').waitFor()
  await dialog.getByLabel('Reason').fill('second thoughts')
  await dialog.getByRole('button', { name: 'Roll back' }).click()
  await first.getByText('100 %').waitFor()
  await show(`models/${model}/2`, `${model}@2`)
  await page.getByText('This version was rolled back by browser: second thoughts').waitFor()
})

test('names of students and skills stay text', async () => {
  await sendAnswers(cluster, [markup], 3)
  const attempt = JSON.stringify({ id: 'one', skill: markup, correct: true })
  const url = `${cluster.url}/v1/students/${encodeURIComponent(markup)}/attempts`
  const headers = { 'Content-Type': 'application/json' }
  expect((await fetch(url, { method: 'POST', headers, body: attempt })).status).toBeLessThan(300)
  await show(`students/${encodeURIComponent(markup)}`, 'Student')
  await page.getByRole('rowheader', { name: markup }).first().waitFor()
  expect(await page.locator('main img').count()).toBe(0)
  await expectAccessible(page)
})

test('a backfill says what it runs, and then runs it', async () => {
  cluster.submit(`name: nightly\nkind: graph\nschedule: ${daily}\nstages: [{name: a, kind: noop}]\n`)
  await show('schedules', 'Schedules')
  await expect
    .poll(() => page.getByRole('list', { name: 'Next runs of nightly' }).getByRole('listitem').count())
    .toBe(5)
  await page.getByRole('button', { name: 'Backfill nightly' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('First day').fill('2026-03-01')
  await dialog.getByLabel('Last day').fill('2026-03-03')
  await dialog.getByRole('button', { name: 'Preview' }).click()
  const at = `${String(distantHour).padStart(2, '0')}:00`
  await dialog
    .getByText(`The backfill starts 3 runs, from Sun 1 Mar 2026, ${at} to Tue 3 Mar 2026, ${at}`)
    .waitFor()
  await dialog.getByRole('button', { name: 'Backfill' }).click()
  await page.getByText('3 of 3 runs done').waitFor()
  await expectAccessible(page)
})

test('what is refused says why', async () => {
  cluster.submit(
    `name: endless\nkind: graph\nschedule: ${daily}\nstages: [{name: a, kind: idle, tasks: 1}]\n`,
  )
  await confirm('Run now endless', 'Run now')
  await page.getByRole('alert').filter({ hasText: 'endless' }).waitFor()
})

// addSchedule returns the ID of the run that the submission starts.
function addSchedule(name: string, when = `"${daily}"`): string {
  return cluster.submit(`name: ${name}\nkind: graph\nschedule: ${when}\nstages: [{name: a, kind: noop}]\n`)
}

test('an open Pause dialog closes if another user pauses the schedule', async () => {
  await page.goto('about:blank')
  await show('schedules/nightly', 'Schedules')
  await page.getByRole('button', { name: 'Pause nightly' }).click()
  await page.getByRole('dialog').waitFor()
  cluster.run('schedule', 'pause', 'nightly')
  await page.getByText('This schedule is paused').waitFor()
  await expect.poll(() => page.getByRole('dialog').count()).toBe(0)
})

test('a backfill shows a stopped run as stopped', async () => {
  const id = cluster.run('schedule', 'backfill', 'endless', '--from', '2026-03-01', '--to', '2026-03-03')
  await show('schedules/endless', 'Schedules')
  await page.getByText('1 running').waitFor()
  await confirm(`Stop ${id}`, 'Stop')
  await page.getByText('0 of 2 runs done, 1 stopped').waitFor()
})

test('the default range of a backfill is accepted if the clock of the browser is ahead', async () => {
  const tab = await browser.newPage()
  await tab.clock.setFixedTime(Date.now() + 600_000)
  await tab.goto(`${cluster.url}/#/schedules/nightly`)
  await tab.getByRole('button', { name: 'Backfill nightly' }).click()
  await tab.getByRole('button', { name: 'Preview' }).click()
  expect(await tab.locator('dialog p[role]').innerText()).toContain('The backfill starts')
  await tab.close()
})

test("the grid uses the schedule's time zone, and a backfill does not displace the latest run", async () => {
  // 1 January at 08:00 in Tokyo is 31 December at 15:00 in Los Angeles.
  const latest = addSchedule('tokyo', '{cron: "0,30 8 1 1 *", zone: Asia/Tokyo}')
  const range = ['--from', '2010-01-01', '--to', '2020-01-01']
  cluster.run('schedule', 'backfill', 'tokyo', ...range, '--parallel', '20')
  const tab = await browser.newPage({ timezoneId: 'America/Los_Angeles' })
  await tab.goto(`${cluster.url}/#/schedules/tokyo`)
  await tab.getByText('20 of 20 runs done').waitFor()
  await tab
    .getByText(/31 Dec \d{4}, 15:00 local time/)
    .first()
    .waitFor()
  const heads = () => tab.getByRole('columnheader').allTextContents()
  await expect.poll(async () => (await heads()).length).toBe(21)
  expect((await heads())[0]).toBe('Run (Asia/Tokyo)')
  expect((await heads()).at(-1)).toContain(latest)
  await expect.poll(async () => (await heads()).at(-2)).toMatch(/^2019 01-01 08:30 /)
  await tab.close()
})

test('six schedules leave connections free for actions', async () => {
  for (const name of ['fourth', 'fifth', 'sixth']) addSchedule(name)
  const tab = await browser.newPage()
  const blocked = new Set<string>()
  const read = new Set<string>()
  tab.on('request', (request) => {
    const { pathname, searchParams } = new URL(request.url())
    const name = searchParams.get('name')
    if (searchParams.has('wait')) blocked.add(name ?? pathname)
    if (name) read.add(name)
  })
  await tab.goto(`${cluster.url}/#/schedules`)
  await expect.poll(() => read.size).toBe(6)
  expect(blocked.size).toBeLessThanOrEqual(4)
  const { id } = JSON.parse(cluster.run('schedule', 'trigger', 'sixth', '--detach', '-o', 'json'))
  await tab.getByRole('link', { name: id }).waitFor()
  await tab.close()
})
