import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { launch } from './browser'
import { Cluster } from './cluster'
import { findLayoutErrors, widths } from './layout'
import { missingRoutes, prepareTour, showView, type Tour } from './tour'

let cluster: Cluster
let browser: Browser
let tour: Tour

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(6), launch()])
  tour = await prepareTour(cluster, 3)
  cluster.run('job', 'stop', 'deep') // it would train throughout the test
}, 400_000)

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

test('the check finds text that overlaps, is clipped or runs together', async () => {
  const page = await browser.newPage()
  await page.setContent(`
    <p>1.0<small>0.5 to 1.4</small></p>
    <p>1.0 <small>spaced</small>, <b>bold</b>.</p>
    <p style="width: 2em; overflow: hidden">Overflowing</p>
    <p style="width: 2em; overflow: auto">Scrolling</p>
    <p style="width: 2em; overflow-wrap: anywhere">Squeezed</p>
    <p>Below<span style="margin-left: -1em">Above</span></p>`)
  expect((await findLayoutErrors(page)).sort()).toEqual([
    '"1.0" runs into "0.5 to 1.4"',
    '"Below" overlaps "Above"',
    '"Overflowing" is clipped',
    '"Squeezed" is split across lines',
  ])
  await page.close()
})

test('the tour has every route', () => {
  expect(missingRoutes(tour)).toEqual([])
  expect(missingRoutes({ ...tour, questions: 'overview' })).toEqual(['items'])
})

// A commit checks only the phone's width, at which text is most likely to collide.
const isCommit = process.env.COHORT_TIER === 'commit'

for (const width of isCommit ? widths.slice(0, 1) : widths) {
  test(`every view is readable at ${width} px`, async () => {
    const page = await browser.newPage({ viewport: { width, height: 900 }, reducedMotion: 'reduce' })
    for (const [name, hash] of Object.entries(tour)) {
      await showView(page, cluster, name, hash)
      expect.soft(await findLayoutErrors(page), name).toEqual([])
    }
    await page.close()
  }, 240_000)
}
