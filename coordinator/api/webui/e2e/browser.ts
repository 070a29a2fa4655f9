import { execFileSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { type Browser, chromium, type Page } from 'playwright-core'
import { expect } from 'vitest'

// launch starts the system's Chromium, or the binary that $CHROMIUM names. Background networking is off, so
// the browser contacts only the test clusters.
export function launch(): Promise<Browser> {
  const path = process.env.CHROMIUM ?? execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim()
  const quiet = [
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
    '--disable-quic',
  ]
  const noGPU = ['--disable-gpu', '--disable-software-rasterizer'] // emulating a GPU is slow
  return chromium.launch({ executablePath: path, args: [...quiet, ...noGPU] })
}

// awaitScreen waits until a screen shows its heading and has loaded all its data.
export async function awaitScreen(page: Page, heading?: string): Promise<void> {
  await page.getByRole('heading', { level: 1, ...(heading && { name: heading }) }).waitFor()
  await expect.poll(() => page.getByText('Loading…').count()).toBe(0)
}

const axe = createRequire(import.meta.url).resolve('axe-core/axe.min.js')

// All rules run, but axe-core describes only the elements that violate them, which is faster.
const runAxe = "axe.run({ resultTypes: ['violations'] })"

const transitions = 'document.getAnimations().filter((a) => a instanceof CSSTransition)'

// expectAccessible checks that a page passes axe-core and does not scroll sideways. It first waits for CSS
// transitions to end, so that axe-core measures the final colours.
export async function expectAccessible(page: Page): Promise<void> {
  await expect.poll(() => page.evaluate(`${transitions}.length`)).toBe(0)
  if (!(await page.evaluate('window.axe !== undefined'))) await page.addScriptTag({ path: axe })
  const found = await page.evaluate(`${runAxe}.then((r) => r.violations.map((v) => [v.id, v.nodes[0].html]))`)
  expect(found, page.url()).toEqual([])
  const wide = await page.evaluate('document.documentElement.scrollWidth > innerWidth')
  expect(wide, `${page.url()} scrolls sideways`).toBe(false)
}
