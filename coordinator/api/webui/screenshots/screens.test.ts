// "make screens" runs this file to take screenshots of the web UI against a cluster with sample data.

import { mkdirSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { expectAccessible, launch } from '../e2e/browser'
import { Cluster } from '../e2e/cluster'
import { findLayoutErrors, widths } from '../e2e/layout'
import { keepAnswering } from '../e2e/showcase'
import { missingRoutes, prepareTour, showView, type Tour } from '../e2e/tour'

const folder = resolve(import.meta.dirname, '../../../../bin/screens')

const manualPicture = resolve(import.meta.dirname, '../../../../cli/docs/page.png')

let cluster: Cluster
let browser: Browser
let tour: Tour
let endAnswers: () => Promise<void>

beforeAll(async () => {
  ;[cluster, browser] = await Promise.all([Cluster.dev(6), launch()])
  tour = await prepareTour(cluster)
  endAnswers = keepAnswering(cluster)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
}, 600_000)

afterAll(async () => {
  await endAnswers?.()
  await browser?.close()
  await cluster?.close()
})

test('every route has a screenshot', () => {
  expect(missingRoutes(tour)).toEqual([])
})

test('the picture of Overview in the manual', async () => {
  const page = await browser.newPage({ viewport: { width: 1360, height: 1100 }, reducedMotion: 'reduce' })
  await showView(page, cluster, 'overview', 'overview')
  await page.getByRole('img', { name: /^AUC by day/ }).waitFor()
  await page.screenshot({ path: manualPicture })
  await page.close()
})

for (const width of widths) {
  for (const colorScheme of ['light', 'dark'] as const) {
    test(`${width} px, ${colorScheme}`, async () => {
      const viewport = { width, height: 900 }
      const page = await browser.newPage({ bypassCSP: true, viewport, colorScheme, reducedMotion: 'reduce' })
      const takePicture = async (name: string, hash: string) => {
        await showView(page, cluster, name, hash)
        await page.screenshot({ path: join(folder, `${name}-${width}-${colorScheme}.png`), fullPage: true })
        expect.soft(await findLayoutErrors(page), name).toEqual([])
        await expectAccessible(page)
      }
      for (const [name, hash] of Object.entries(tour)) {
        await takePicture(name, hash).catch((err) => expect.soft(err, name).toBeUndefined())
      }
      await page.close()
    }, 400_000)
  }
}
