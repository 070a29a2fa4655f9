import { readFileSync } from 'node:fs'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { awaitScreen, launch } from './browser'
import { Cluster } from './cluster'
import { Provider } from './provider'
import { daily } from './schedule'

const provider = new Provider()
let cluster: Cluster
let browser: Browser
let job: string

beforeAll(async () => {
  await provider.start()
  ;[cluster, browser] = await Promise.all([Cluster.guarded(provider.url), launch()])
  cluster.submit(`name: nightly\nkind: graph\nschedule: ${daily}\nstages: [{name: a, kind: noop}]\n`)
  job = cluster.submit('name: waits\nkind: graph\nstages: [{name: a, kind: noop}]\n') // stays pending
}, 60_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
  provider.close()
})

async function logIn(token: string, view = ''): Promise<Page> {
  const context = await browser.newContext({ ignoreHTTPSErrors: true })
  const page = await context.newPage()
  await page.goto(`${cluster.url}/${view}`)
  await page.getByLabel('Token').fill(token)
  await page.getByRole('button', { name: 'Log in with a token' }).click()
  return page
}

test('a viewer is offered nothing that the role may not do', async () => {
  const viewer = await logIn(cluster.run('token', 'create', 'ann', '--role', 'viewer', '-q'))
  await viewer.getByRole('link', { name: job }).first().click()
  await viewer.getByRole('heading', { name: job }).waitFor()
  expect(await viewer.getByRole('button', { name: 'Stop' }).count()).toBe(0)
  expect(await viewer.getByRole('link', { name: 'Student' }).count()).toBe(0)

  const operator = await logIn(cluster.run('token', 'create', 'ben', '--role', 'operator', '-q'))
  await operator.getByRole('link', { name: job }).first().click()
  await operator.getByRole('button', { name: `Stop ${job}` }).waitFor()
})

test('a researcher is offered the actions of own jobs only', async () => {
  const token = cluster.run('token', 'create', 'rita', '--role', 'researcher', '-q')
  const page = await logIn(token, '#/jobs')
  onTestFinished(() => page.context().close())
  const submitted = await page.request.post(`${cluster.url}/v1/jobs`, {
    headers: { Authorization: `Bearer ${token}` },
    data: { spec: 'name: trial\nkind: graph\nstages: [{name: a, kind: noop}]\n' },
  })
  const { id } = await submitted.json()
  await page.getByRole('button', { name: `Stop ${id}` }).waitFor()
  await page.getByRole('link', { name: job }).first().waitFor()
  expect(await page.getByRole('button', { name: `Stop ${job}` }).count()).toBe(0)
  expect(await page.getByRole('link', { name: 'Student' }).count()).toBe(0)
})

test('a viewer previews and downloads an artifact with a token', async () => {
  const headers = {
    Authorization: `Bearer ${cluster.run('token', 'create', 'uploader', '--role', 'operator', '-q')}`,
  }
  const viewer = await logIn(cluster.run('token', 'create', 'reader', '--role', 'viewer', '-q'))
  await viewer.getByRole('heading', { name: 'Overview' }).waitFor()
  const api = `${cluster.url}/api/2.0`
  const created = await viewer.request.post(`${api}/mlflow/runs/create`, {
    headers,
    data: { experiment_id: '0' },
  })
  const id = (await created.json()).run.info.run_id
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" width="7" height="7"/>'
  await viewer.request.put(`${api}/mlflow-artifacts/artifacts/0/${id}/artifacts/roc.svg`, {
    headers,
    data: svg,
  })
  // A blob: URL has the origin of the page, so its blob must not have a type that the browser renders.
  await viewer.evaluate(`{
    const create = URL.createObjectURL
    window.blobTypes = []
    URL.createObjectURL = (blob) => (blobTypes.push(blob.type), create(blob))
  }`)
  await viewer.goto(`${cluster.url}/#/runs/${id}?file=roc.svg`)
  const image = viewer.getByRole('img', { name: 'roc.svg' })
  await expect.poll(() => image.evaluate((e: HTMLImageElement) => e.naturalWidth)).toBe(7)
  const [download] = await Promise.all([
    viewer.waitForEvent('download'),
    viewer.getByRole('button', { name: 'Download' }).click(),
  ])
  expect([download.suggestedFilename(), readFileSync(await download.path(), 'utf8')]).toEqual([
    'roc.svg',
    svg,
  ])
  expect(await viewer.evaluate('blobTypes')).toEqual(['application/octet-stream'])
  await viewer.close()
})

test('only an operator is offered to mark a silent run as killed', async () => {
  const token = cluster.run('token', 'create', 'cem', '--role', 'operator', '-q')
  const operator = await logIn(token)
  const viewer = await logIn(cluster.run('token', 'create', 'dan', '--role', 'viewer', '-q'))
  await operator.request.post(`${cluster.url}/api/2.0/mlflow/runs/create`, {
    headers: { Authorization: `Bearer ${token}` },
    data: { experiment_id: '0', run_name: 'lost' },
  })
  for (const page of [viewer, operator]) {
    await page.clock.setFixedTime(Date.now() + 3_600_000)
    await page.getByRole('link', { name: 'Runs', exact: true }).click()
    await page.getByRole('link', { name: 'lost' }).click()
    await awaitScreen(page, 'lost')
    await page.getByText('nothing logged since').waitFor()
    await expect
      .poll(() => page.getByRole('button', { name: 'Mark as killed' }).count())
      .toBe(page === viewer ? 0 : 1)
    await page.context().close()
  }
})

const headings: Record<string, string> = {
  overview: 'Overview',
  jobs: 'Jobs',
  compare: 'Compare',
  runs: 'Runs',
  schedules: 'Schedules',
  models: 'Models',
  serving: 'Serving',
  cluster: 'Cluster',
  students: 'Student',
}
const screens = [
  'overview',
  'jobs',
  'jobs/waits',
  'compare',
  'runs',
  'schedules',
  'models',
  'serving',
  'cluster',
  'students',
]

// countChangeable visits the screens with a role, and returns how many of them offer a write action.
async function countChangeable(role: string): Promise<number> {
  const page = await logIn(cluster.run('token', 'create', role, '--role', role, '-q'))
  await page.getByText(`${role} · ${role}`).waitFor()
  let changeable = 0
  for (const screen of screens) {
    await page.goto(`${cluster.url}/#/${screen.replace('waits', job)}`)
    const forbidden = role === 'viewer' && screen === 'students'
    await awaitScreen(page, forbidden ? 'Page not found' : (headings[screen] ?? job))
    expect(await page.getByRole('alert').count(), `${screen} as ${role}`).toBe(0)
    if ((await page.locator('main :is([aria-haspopup], button.star)').count()) > 0) changeable++
  }
  await page.context().close()
  return changeable
}

test('each role sees each screen that it may, and is offered what it may do', async () => {
  const counts = await Promise.all(['viewer', 'operator', 'admin'].map(countChangeable))
  expect(counts).toEqual([0, 4, 4])
}, 120_000)

test('a teacher sees the screens about students and questions, and no others', async () => {
  const page = await logIn(cluster.run('token', 'create', 'fay', '--role', 'teacher', '-q'))
  await page.getByText('fay · teacher').waitFor()
  const expected = { class: 'Class', students: 'Student', items: 'Questions', jobs: 'Page not found' }
  for (const [screen, heading] of Object.entries(expected)) {
    await page.goto(`${cluster.url}/#/${screen}`)
    await awaitScreen(page, heading)
    expect(await page.getByRole('alert').count(), screen).toBe(0)
  }
  await page.context().close()
})

test('a teacher who logs in at the overview gets the Class screen', async () => {
  const page = await logIn(cluster.run('token', 'create', 'gil', '--role', 'teacher', '-q'), '#/overview')
  await awaitScreen(page, 'Class')
  await page.context().close()
})

test('single sign-on brings a teacher to a bookmarked class', async () => {
  const usual = provider.groups
  provider.groups = ['staff']
  onTestFinished(() => {
    provider.groups = usual
  })
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage()
  await page.request.post(`${cluster.url}/v1/students/ada/attempts`, {
    headers: { Authorization: `Bearer ${cluster.run('token', 'create', 'quiz', '--role', 'app', '-q')}` },
    data: { id: '1', skill: 'Angles', correct: true },
  })
  await page.goto(`${cluster.url}/#/class?student=ada`)
  await page.getByRole('button', { name: /Log in at 127.0.0.1/ }).click()
  await page.getByText('ann · teacher').waitFor()
  await page.getByRole('table', { name: 'Students by skill' }).getByRole('link', { name: 'ada' }).waitFor()
  await page.context().close()
})

test('the role app is for programs', async () => {
  const page = await logIn(cluster.run('token', 'create', 'tutor', '--role', 'app', '-q'))
  await page.getByText('The role app is for programs').waitFor()
})

test('a wrong token is refused with the reason, and logging out forgets a good one', async () => {
  const page = await logIn('wrong')
  await page.getByRole('alert').filter({ hasText: 'does not belong to this cluster' }).waitFor()
  await page.getByLabel('Token').fill(cluster.run('token', 'create', 'eve', '--role', 'viewer', '-q'))
  await page.getByRole('button', { name: 'Log in with a token' }).click()
  await page.getByRole('button', { name: 'Log out' }).click()
  await page.getByLabel('Token').waitFor()
  await expect.poll(() => page.evaluate('sessionStorage.length')).toBe(0)
})

test('a token with a curly quote is refused, and the user can try again', async () => {
  const page = await logIn('“pasted”')
  await page.getByRole('alert').filter({ hasText: 'invalid character' }).waitFor()
  await page.reload()
  await page.getByLabel('Token').waitFor()
  await page.context().close()
})

test('people log in at their provider, and come back to what they wanted to see', async () => {
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage()
  await page.goto(`${cluster.url}/#/jobs/${job}`)
  await page.getByRole('button', { name: /Log in at 127.0.0.1/ }).click()
  await page.getByRole('heading', { name: job }).waitFor()
  await page.getByText('ann · viewer').waitFor()
  expect(page.url()).toBe(`${cluster.url}/#/jobs/${job}`)
})

// signOn logs in at the provider, and returns the page with its token.
async function signOn(view = ''): Promise<{ page: Page; token: string }> {
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage()
  onTestFinished(() => page.context().close())
  await page.goto(`${cluster.url}/${view}`)
  await page.getByRole('button', { name: /Log in at 127.0.0.1/ }).click()
  await page.getByText('ann · viewer').waitFor()
  return { page, token: await page.evaluate<string>("sessionStorage.getItem('cohort.token')") }
}

async function statusOf(page: Page, token: string): Promise<number> {
  const headers = { Authorization: `Bearer ${token}` }
  return (await page.request.get(`${cluster.url}/v1/whoami`, { headers })).status()
}

test('logging out revokes a single sign-on token, unless it was pasted', async () => {
  const { page, token } = await signOn()
  const other = await logIn(token)
  const requests: string[] = []
  other.on('request', (r) => requests.push(new URL(r.url()).pathname))
  await other.getByRole('button', { name: 'Log out' }).click()
  await other.getByLabel('Token').waitFor()
  await other.context().close()
  expect(requests).not.toContain('/v1/logout')
  expect(await statusOf(page, token)).toBe(200)

  await page.getByRole('button', { name: 'Log out' }).click()
  await page.getByLabel('Token').waitFor()
  await expect.poll(() => statusOf(page, token), { timeout: 20_000 }).toBe(401)
  expect(await page.getByRole('alert').count()).toBe(0)
})

test('after a logout, logins ask for credentials until one has succeeded', async () => {
  const { page } = await signOn()
  expect(provider.prompt).toBeNull()
  await page.getByRole('button', { name: 'Log out' }).click()
  const logInInNewTab = async (expected: string) => {
    const tab = await page.context().newPage()
    await tab.goto(cluster.url)
    await tab.getByRole('button', { name: /Log in at 127.0.0.1/ }).click()
    await tab.getByText(expected).waitFor()
    return provider.prompt
  }

  const { groups } = provider
  onTestFinished(() => {
    provider.groups = groups
  })
  provider.groups = ['strangers']
  expect(await logInInNewTab('strangers')).toBe('login')
  provider.groups = groups
  expect(await logInInNewTab('ann · viewer')).toBe('login')
  expect(await logInInNewTab('ann · viewer')).toBeNull()
})

test('logging out hides the data while the coordinator does not respond', async () => {
  const { page } = await signOn(`#/jobs/${job}`)
  await page.getByRole('heading', { name: job }).waitFor()
  await page.route('**/v1/**', () => {})
  await page.getByRole('button', { name: 'Log out' }).click()
  await page.getByRole('heading', { name: job }).waitFor({ state: 'detached' })
  expect(await page.evaluate('sessionStorage.length')).toBe(0)
})

test('the next user sees nothing that was cached before logging out', async () => {
  const { page } = await signOn('#/schedules')
  await page.getByText('nightly').first().waitFor()
  await page.getByRole('button', { name: 'Log out' }).click()
  await page.route('**/v1/schedules*', () => {})
  await page.getByLabel('Token').fill(cluster.run('token', 'create', 'ida', '--role', 'viewer', '-q'))
  await page.getByRole('button', { name: 'Log in with a token' }).click()
  await page.getByText('ida · viewer').waitFor()
  expect(await page.getByText('nightly').count()).toBe(0)
})
