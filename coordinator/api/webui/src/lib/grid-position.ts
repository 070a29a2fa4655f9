// The scroll position of the Class screen's grid, which is kept during a visit to a student. The browser cannot restore
// it, because the class is loaded again.

export const gridCaption = 'Students by skill'

export function findGrid(): HTMLElement | null {
  return document.querySelector(`[aria-label="${gridCaption}"]`)
}

let saved: { view: string; top: number; scrollLeft: number; scrollTop: number } | undefined

// saveGridPosition saves the position of the grid in the window, and of its cells. `view` is the URL's query.
export function saveGridPosition(view: string): void {
  const grid = findGrid()
  if (!grid) return
  const { scrollLeft, scrollTop } = grid
  saved = { view, top: grid.getBoundingClientRect().top, scrollLeft, scrollTop }
}

// restoreGridPosition uses the saved position once, if it belongs to the same view.
export function restoreGridPosition(view: string): void {
  const grid = findGrid()
  if (grid && saved?.view === view) {
    grid.scrollTo(saved.scrollLeft, saved.scrollTop)
    scrollBy(0, grid.getBoundingClientRect().top - saved.top)
  }
  saved = undefined
}
