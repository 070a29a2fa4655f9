import type { Page } from 'playwright-core'

// findTallTexts returns the texts in lists and tables that show more than two lines.
export function findTallTexts(page: Page): Promise<string[]> {
  return page.evaluate(() => {
    const range = document.createRange()
    const countLines = (element: Element) => {
      let block = element
      while (block.parentElement && getComputedStyle(block).display === 'inline') block = block.parentElement
      const hidesOverflow = getComputedStyle(block).overflowY === 'hidden'
      const bottom = hidesOverflow ? block.getBoundingClientRect().bottom : Number.POSITIVE_INFINITY
      const texts = [...element.childNodes].filter((node) => node instanceof Text)
      const middles = texts.flatMap((text) => {
        range.selectNode(text)
        return [...range.getClientRects()].map((line) => Math.round(line.top + line.height / 2))
      })
      return new Set(middles.filter((middle) => middle < bottom)).size
    }
    const elements = [...document.querySelectorAll('main :is(table, ul, ol) *')]
    return elements.filter((element) => countLines(element) > 2).map((element) => element.textContent)
  })
}
