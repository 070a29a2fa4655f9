// Finds text that overlaps other text, is clipped, runs into its neighbour, or wraps within a short word.
// Text on a canvas is not checked.

import type { Page } from 'playwright-core'

// The widths of a phone and of a desktop screen, in CSS pixels.
export const widths = [390, 1440]

interface Box {
  left: number
  right: number
  top: number
  bottom: number
}

// A Fragment is the visible part of one line of a text node.
interface Fragment extends Box {
  text: string
  node: number
  parent: number
  layer: number // fragments in different layers may cover each other, like a sticky header and the rows below it
  isClipped: boolean
  brokenWord: string | undefined // a short word of the node that is split across lines
}

// readFragments runs in the browser, so it must not use anything outside its body.
function readFragments(): Fragment[] {
  const tolerance = 1.5
  const ids = new Map<unknown, number>()
  const idOf = (thing: unknown) => ids.get(thing) ?? ids.set(thing, ids.size).size - 1

  const ancestorsOf = (start: Element) => {
    const all = []
    for (let e: Element | null = start; e; e = e.parentElement) {
      all.push({ element: e, style: getComputedStyle(e) })
      if (e.matches(':modal')) break // a modal dialog is outside its ancestors' boxes
    }
    return all
  }

  // clip cuts a line to its visible part. Text is not lost if the user can scroll to it, or if it ends in an
  // ellipsis and a tooltip has all of it.
  const clip = (line: DOMRect, ancestors: ReturnType<typeof ancestorsOf>) => {
    const box = { left: line.left, right: line.right, top: line.top, bottom: line.bottom, isClipped: false }
    const padding = line.height / 5 // a line's box is taller than its glyphs
    for (const { element, style } of ancestors) {
      if (style.overflowX === 'visible' || (style.display === 'inline' && element instanceof HTMLElement))
        continue
      const edge = element.getBoundingClientRect()
      const cutsWidth = box.left < edge.left - tolerance || box.right > edge.right + tolerance
      const cutsHeight = box.top < edge.top - padding || box.bottom > edge.bottom + padding
      const hasTitle = style.textOverflow === 'ellipsis' && element.closest('[title]') !== null
      const isShortened = hasTitle || (element.matches('.clamp > span') && !cutsWidth)
      const scrolls = ['auto', 'scroll'].includes(style.overflowX)
      if ((cutsWidth || cutsHeight) && !scrolls && !isShortened) box.isClipped = true
      box.left = Math.max(box.left, edge.left)
      box.right = Math.min(box.right, edge.right)
      box.top = Math.max(box.top, edge.top)
      box.bottom = Math.min(box.bottom, edge.bottom)
      if (box.left >= box.right || box.top >= box.bottom) return box
    }
    if (box.left < -tolerance || box.right > innerWidth + tolerance) box.isClipped = true
    return box
  }

  const findBrokenWord = (node: Node) => {
    const range = document.createRange()
    const words = [...(node.textContent ?? '').matchAll(/(?<!\S)\w{2,12}(?!\S)/g)]
    return words.find((word) => {
      range.setStart(node, word.index)
      range.setEnd(node, word.index + word[0].length)
      const pieces = [...range.getClientRects()].filter((piece) => piece.width > 0)
      return pieces.some((a) => pieces.some((b) => b.top > a.top + a.height / 2))
    })?.[0]
  }

  const fragments: Fragment[] = []
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const text = node.textContent ?? ''
    const parent = node.parentElement
    if (!text.trim() || !parent?.checkVisibility({ visibilityProperty: true })) continue
    const ancestors = ancestorsOf(parent)
    const isForScreenReaders = ancestors.some((a) => a.style.clipPath === 'inset(50%)')
    if (isForScreenReaders) continue
    const layer = ancestors.find((a) => ['sticky', 'fixed'].includes(a.style.position))?.element
    const range = document.createRange()
    range.setStart(node, text.length - text.trimStart().length)
    range.setEnd(node, text.trimEnd().length)
    const lines = range.getClientRects()
    const brokenWord = lines.length > 1 ? findBrokenWord(node) : undefined
    for (const line of lines) {
      if (line.width === 0) continue
      fragments.push({
        ...clip(line, ancestors),
        brokenWord,
        text: text.trim(),
        node: idOf(node),
        parent: idOf(parent),
        layer: idOf(layer?.closest('thead, tbody') ?? layer),
      })
    }
  }
  return fragments
}

// minGap is the minimum distance between two words or numbers of different elements, in pixels.
const minGap = 2

// collisionOf says how two fragments collide, or returns an empty string. `a` must not start to the right of `b`.
function collisionOf(a: Fragment, b: Fragment): string {
  if (a.node === b.node || a.layer !== b.layer) return ''
  const sharedHeight = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top)
  const height = Math.min(a.bottom - a.top, b.bottom - b.top)
  if (sharedHeight < height / 3) return ''
  const gap = b.left - a.right
  if (gap < -minGap) return 'overlaps'
  const joinsWords = /[\p{L}\p{N}%]$/u.test(a.text) && /^[-−+]?[\p{L}\p{N}]/u.test(b.text)
  return gap < minGap && joinsWords && a.parent !== b.parent ? 'runs into' : ''
}

// findLayoutErrors describes each text of a page that cannot be read as it was meant.
export async function findLayoutErrors(page: Page): Promise<string[]> {
  const all = await page.evaluate(readFragments)
  const quote = (f: Fragment) => JSON.stringify(f.text.slice(0, 40))
  const errors = all.filter((f) => f.isClipped).map((f) => `${quote(f)} is clipped`)
  errors.push(...all.flatMap((f) => (f.brokenWord ? `"${f.brokenWord}" is split across lines` : [])))
  const visible = all.filter((f) => f.left < f.right && f.top < f.bottom).sort((a, b) => a.left - b.left)
  for (const [k, a] of visible.entries()) {
    for (const b of visible.slice(k + 1)) {
      if (b.left > a.right + minGap) break
      const collision = collisionOf(a, b)
      if (collision) errors.push(`${quote(a)} ${collision} ${quote(b)}`)
    }
  }
  return [...new Set(errors)]
}
