// The teacher screens of a class with months of history.

import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { awaitScreen, launch } from './browser'
import type { Cluster } from './cluster'
import { lessonOf, sendHistory, startCourse } from './course'
import { classHash } from './school'

const failed = '0'.repeat(12)
const solved = '1'.repeat(20)
const histories = {
  recovered: [...lessonOf('Angles', failed, 90), ...lessonOf('Ratios', solved, 1)],
  failing: lessonOf('Ratios', failed, 0),
  absent: lessonOf('Primes', failed, 20),
  quick: Array.from({ length: 14 }, (_, k) => lessonOf(`Unit ${k}`, '1111', 3 - k / 10)).flat(),
}
const hash = classHash(Object.keys(histories))

let cluster: Cluster
let browser: Browser
let page: Page

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([startCourse(), launch()])
  for (const [id, history] of Object.entries(histories)) await sendHistory(cluster, id, history)
  page = await browser.newPage()
}, 90_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

async function show(view: string): Promise<void> {
  await page.goto('about:blank')
  await page.goto(`${cluster.url}/#/${view}`)
  await awaitScreen(page)
}

const table = (name: string) => page.getByRole('table', { name })
const flagged = () => table('Needs help').getByRole('link').allInnerTexts()
const columns = () => table('Students by skill').getByRole('button').allInnerTexts()

test('old trouble is listed, but needs no help', async () => {
  await show(hash)
  expect(await flagged()).toEqual(['failing'])
  await page.getByText('No answers in this period: absent').waitFor()
  await page.getByRole('link', { name: 'recovered' }).click()
  await page.getByRole('heading', { name: 'On track' }).waitFor()
  await table('Earlier work').getByRole('row', { name: 'Angles stuck' }).waitFor()
})

test('a student who stopped working does not need help now', async () => {
  await show(hash)
  await page.getByRole('link', { name: 'absent' }).click()
  await page.getByRole('heading', { name: 'No answers in this period' }).waitFor()
  await show('students/absent')
  await page.getByRole('heading', { name: 'had trouble with Primes' }).waitFor()
})

test('the period and the filter survive a visit to a student', async () => {
  await show(hash)
  await page.getByRole('combobox', { name: 'Period' }).selectOption('Latest 4 weeks')
  await expect.poll(flagged).toEqual(['failing', 'absent'])
  await page.getByLabel('Filter skills').pressSequentially('prim, RAT')
  await expect.poll(columns).toEqual(['Ratios', 'Primes'])
  const url = page.url()
  await table('Needs help').getByRole('link', { name: 'absent' }).click()
  await page.getByRole('heading', { name: 'Needs help with Primes' }).waitFor()
  await page.getByRole('link', { name: 'Back to class' }).click()
  await expect.poll(columns).toEqual(['Ratios', 'Primes'])
  expect(page.url()).toBe(url)
})

test('the keyboard reaches the grid in four keys, and passes its headers in one', async () => {
  const focusAfter = async (...keys: string[]) => {
    for (const key of keys) await page.keyboard.press(key)
    return await page.evaluate('document.activeElement.ariaLabel ?? document.activeElement.textContent')
  }
  await show(hash)
  expect(await focusAfter('Tab', 'Enter', 'Tab', 'Enter')).toBe('Students by skill')
  expect(await focusAfter('Tab', 'ArrowRight')).toBe((await columns())[1])
  expect(await focusAfter('Tab')).toBe('failing')
  await page.getByRole('button', { name: 'Show all 15 skills' }).click()
  await expect.poll(columns).toHaveLength(15)
})

test('a class whose histories may be incomplete gets a warning', async () => {
  await page.route(/students\/standing/, async (route) => {
    const json = await (await route.fetch()).json()
    json.students[0].warning = 'the mask key is missing'
    await route.fulfill({ json })
  })
  await show(hash)
  await expect.poll(() => page.locator('main').innerText()).toContain('the mask key is missing')
})
