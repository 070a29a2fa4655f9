import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'

const margin = 6 // pixels

// findCutText returns the shortened text that an element belongs to, or that a link or a button contains.
function findCutText(target: EventTarget | null): HTMLElement | null {
  if (!(target instanceof Element)) return null
  return target.closest<HTMLElement>('.cut') ?? target.closest('a, button')?.querySelector('.cut') ?? null
}

// placeTooltip puts a tooltip below its text, or above it if the window ends there.
function placeTooltip(tooltip: HTMLElement, text: HTMLElement): void {
  const { left, top, bottom } = text.getBoundingClientRect()
  const height = tooltip.offsetHeight + margin
  const maxLeft = document.documentElement.clientWidth - tooltip.offsetWidth - margin
  tooltip.style.left = `${Math.max(margin, Math.min(left, maxLeft))}px`
  tooltip.style.top = `${bottom + height <= innerHeight ? bottom + margin : Math.max(0, top - height)}px`
}

// WholeText shows a tooltip for the shortened text that is under the mouse or has the focus. Escape closes it.
// A title attribute would not do, because browsers do not show it to keyboard or touch users.
export function WholeText() {
  const [text, setText] = useState<HTMLElement | null>(null)
  const tooltip = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const listeners = new AbortController()
    const options = { signal: listeners.signal }
    const show = (event: Event) => setText(findCutText(event.target))
    addEventListener('mousemove', show, options) // mouseover would also fire when the keyboard scrolls the page
    addEventListener('focusin', show, options)
    addEventListener('focusout', () => setText(null), options)
    addEventListener('hashchange', () => setText(null), options)
    addEventListener('keydown', (event) => event.key === 'Escape' && setText(null), options)
    return () => listeners.abort()
  }, [])
  useLayoutEffect(() => {
    if (!text) return
    const place = () => tooltip.current && placeTooltip(tooltip.current, text)
    place()
    addEventListener('scroll', place, true)
    return () => removeEventListener('scroll', place, true)
  }, [text])
  if (!text) return null
  return (
    <div ref={tooltip} class="whole-text" role="tooltip">
      {text.dataset.whole ?? text.textContent}
    </div>
  )
}
