// "make screens" runs this file to replace the manual's pictures of the teacher screens. The class is simulated.

import { resolve } from 'node:path'
import { onTestFinished, test } from 'vitest'
import { awaitScreen, launch } from '../e2e/browser'
import { type Attempt, lessonOf, sendHistory, startCourse } from '../e2e/course'
import { classHash, hardest, names, randomOf, topics } from '../e2e/school'

const manual = resolve(import.meta.dirname, '../../../../cli/docs')
const earlier = [
  'Place value',
  'Rounding',
  'Long division',
  'Factors',
  'Primes',
  'Decimals',
  'Angles',
  'Perimeter',
]

// simulateTerm returns one earlier topic a week, and then a week that revises most of the current topics.
function simulateTerm(student: number): Attempt[] {
  const random = randomOf(student)
  const ability = 2.6 * random() - 0.7
  const practise = (skill: string, ease: number, daysAgo: number) => {
    const length = Math.floor(6 + 6 * random() - 3 * ease)
    const outcomes = Array.from({ length }, (_, n) => random() < 1 / (1 + Math.exp(-ability - ease - n / 20)))
    return lessonOf(skill, outcomes.map(Number).join(''), daysAgo)
  }
  return [
    ...earlier.flatMap((skill, k) => practise(skill, 0.6, 7 * (earlier.length - k) + 2)),
    ...topics.flatMap((skill, k) =>
      random() < 0.85 ? practise(skill, k === hardest ? -2.5 : (k % 3) / 3, 4 * random()) : [],
    ),
  ].sort((a, b) => a.time_us - b.time_us)
}

test('the pictures of Class and Student', async () => {
  const [cluster, browser] = await Promise.all([startCourse(), launch()])
  onTestFinished(() => browser.close().then(() => cluster.close()))
  const ids = names.map((_, k) => `s-${k + 11}`)
  for (const [k, id] of ids.entries()) await sendHistory(cluster, id, simulateTerm(k))
  const page = await browser.newPage({ viewport: { width: 1360, height: 900 }, reducedMotion: 'reduce' })
  await page.goto(`${cluster.url}/#/${classHash(ids)}`)
  await awaitScreen(page, 'Class')
  await page.screenshot({ path: resolve(manual, 'class.png') })

  await page.getByRole('table', { name: 'Needs help' }).getByRole('link').first().click()
  await page.locator('.curve canvas').waitFor()
  await page.screenshot({ path: resolve(manual, 'student.png') })
})
