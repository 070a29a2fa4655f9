// The 31 earliest students of Algebra 2005 in their eighth month. The test needs the real logs in $COHORT_TEST_DATA,
// and saves its pictures in bin/real-class.

import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { Page } from 'playwright-core'
import { expect, onTestFinished, test } from 'vitest'
import { awaitScreen, expectAccessible, launch } from './browser'
import { type Attempt, sendHistory, startCourse } from './course'
import { findLayoutErrors } from './layout'
import { classHash } from './school'

const log = join(process.env.COHORT_TEST_DATA ?? '', 'algebra2005_events.csv.gz')
const pictures = resolve(import.meta.dirname, '../../../../bin/real-class')
const viewport = { width: 1360, height: 900 }
const dayMs = 86_400_000

// readClass returns the answers up to the end of week 32, which it moves to yesterday.
function readClass(): [string, Attempt[]][] {
  const end = Date.UTC(2006, 3, 10)
  const shift = Math.floor((Date.now() - end) / dayMs) * dayMs
  const rows = gunzipSync(readFileSync(log)).toString().trim().split('\n').slice(1)
  const answers = rows.map((row) => {
    const [student = '', item = '', skill = '', correct, time] = row.split(',')
    return { student, item, skill, correct: correct === '1', ms: Date.parse(`${time}Z`) }
  })
  const histories = new Map<string, Attempt[]>()
  for (const { student, ms, ...answer } of answers.filter((a) => a.ms < end).sort((a, b) => a.ms - b.ms)) {
    const history = histories.get(student) ?? []
    history.push({ ...answer, time_us: (ms + shift) * 1_000 })
    histories.set(student, history)
  }
  return [...histories].slice(0, 31).map(([student, history]) => [`s${student}`, history])
}

async function checkAndPhotograph(page: Page, name: string): Promise<void> {
  for (const [width, colorScheme] of [
    [390, 'light'],
    [1360, 'dark'],
    [1360, 'light'],
  ] as const) {
    await page.setViewportSize({ ...viewport, width })
    await page.emulateMedia({ colorScheme })
    await page.screenshot({
      path: join(pictures, `${name}-${width}-${colorScheme}-full.png`),
      fullPage: true,
    })
    await expect.poll(() => findLayoutErrors(page)).toEqual([])
    await expectAccessible(page)
  }
  await page.screenshot({ path: join(pictures, `${name}.png`) })
}

test.skipIf(!existsSync(log))(
  'the help list and the top of the grid fit one window',
  async () => {
    const [cluster, browser] = await Promise.all([startCourse(), launch()])
    onTestFinished(() => browser.close().then(() => cluster.close()))
    const students = readClass()
    for (const [id, history] of students) await sendHistory(cluster, id, history)
    const page = await browser.newPage({
      viewport,
      bypassCSP: true,
      timezoneId: 'UTC',
      reducedMotion: 'reduce',
    })
    await page.goto(`${cluster.url}/#/${classHash(students.map(([id]) => id))}`)
    await awaitScreen(page, 'Class')
    await checkAndPhotograph(page, 'class')

    const flagged = page.getByRole('table', { name: 'Needs help' }).getByRole('link')
    const lines = await flagged.count()
    const fifthRow = await page.locator('.heatmap tbody tr').nth(4).boundingBox()
    const bottom = fifthRow ? fifthRow.y + fifthRow.height : Number.NaN
    process.stdout.write(
      `${lines} students are flagged, and the grid's fifth row ends at ${bottom.toFixed()} px\n`,
    )
    await page.getByRole('heading', { name: `${lines} of 31 students need` }).waitFor()
    expect(3 * lines).toBeLessThanOrEqual(students.length)
    expect(bottom).toBeLessThan(viewport.height)

    await flagged.first().click()
    await page.getByRole('heading', { name: 'Needs help with' }).waitFor()
    await checkAndPhotograph(page, 'student')
  },
  240_000,
)
