import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { launch } from './browser'
import { Cluster } from './cluster'
import { lessonOf, sendHistory } from './course'

interface Coordinator {
  id: string
  http: string
  leader: boolean
  voter: boolean
}

const graph = (name: string) => `name: ${name}\nkind: graph\nstages: [{name: a, kind: noop}]\n`

let all: Cluster[]
let browser: Browser

beforeAll(async () => {
  ;[all, browser] = await Promise.all([Cluster.three(), launch()])
}, 90_000)

afterAll(async () => {
  await browser?.close()
  await Promise.all((all ?? []).map((c) => c.close()))
})

async function coordinators(): Promise<Coordinator[]> {
  return (await fetch(`${all[0]?.url}/v1/coordinators`)).json()
}

test('the page goes on when the leader ends', async () => {
  const voters = async () => (await coordinators()).filter((c) => c.voter).length
  await expect.poll(voters, { timeout: 40_000 }).toBe(3)
  const leader = (await coordinators()).find((c) => c.leader)
  const [led, follower] = [true, false].map((is) =>
    all.find((c) => c.url.endsWith(leader?.http ?? '') === is),
  )
  if (!led || !follower) throw new Error('no coordinator leads')

  const classScreen = await browser.newPage()
  await sendHistory(follower, 'ada', lessonOf('Angles', '110', 0))
  await classScreen.goto(`${follower.url}/#/class?student=ada&student=bob`)
  await classScreen.getByText('1 of 2 students practised').waitFor()

  const page = await browser.newPage()
  await page.goto(follower.url)
  const before = follower.submit(graph('before'))
  await page.getByRole('link', { name: before }).first().waitFor()
  const jobScreen = await browser.newPage()
  await jobScreen.goto(`${follower.url}/#/jobs/${before}`)
  await jobScreen.getByRole('button', { name: `Stop ${before}` }).waitFor()
  const orphan = await browser.newPage({ viewport: { width: 1280, height: 500 } })
  await orphan.goto(led.url)
  await orphan.getByRole('link', { name: before }).first().waitFor()
  all = all.filter((c) => c !== led)
  await led.close()
  await classScreen.getByRole('button', { name: 'Refresh' }).click()
  await classScreen.getByRole('cell', { name: '2/3', exact: true }).waitFor()
  await classScreen.close()
  const after = follower.submit(graph('after'))
  await page.getByRole('link', { name: after }).first().waitFor()
  await page.getByRole('button', { name: `Stop ${after}` }).waitFor()

  follower.run('job', 'stop', before)
  await jobScreen.getByRole('button', { name: `Retry ${before}` }).waitFor()
  await expect.poll(() => jobScreen.getByText('not responding').count()).toBe(0)

  const banner = orphan.getByRole('status').filter({ hasText: 'Other coordinators' })
  await expect.poll(() => banner.innerText()).toContain('This coordinator is not responding')
  await expect.poll(() => orphan.getByText('The cluster is not responding').count()).toBe(0)
  const box = await banner.getByRole('link').last().boundingBox()
  expect((box?.y ?? Number.NaN) + (box?.height ?? 0)).toBeLessThan(500)
  await Promise.all([jobScreen.close(), orphan.close()])
})

test('the Cluster screen reports a lost quorum, and calls no survivor ready', async () => {
  const [survivor, ...others] = all
  if (!survivor) throw new Error('no coordinator is running')
  all = [survivor]
  await Promise.all(others.map((c) => c.close()))

  const page = await browser.newPage()
  await page.goto(`${survivor.url}/#/cluster`)
  await page.getByRole('alert').filter({ hasText: 'No quorum' }).waitFor()
  const table = page.getByRole('table', { name: 'Coordinators' })
  expect(await table.innerText()).not.toContain('ready')
})
