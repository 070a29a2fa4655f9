// Limits names and reasons to two lines. WholeText shows the rest.

import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'

// useOverflow reports whether an element hides part of its text, and whether a link or a button makes it focusable.
function useOverflow() {
  const ref = useRef<HTMLSpanElement>(null)
  const [overflows, setOverflows] = useState(false)
  const [hasControl, setHasControl] = useState(false)
  useLayoutEffect(() => {
    const box = ref.current
    if (!box) return
    const measure = () => {
      setOverflows(box.scrollHeight > box.clientHeight + 2) // glyphs may protrude from the last line
      setHasControl(Boolean(box.closest('a, button') ?? box.querySelector('a, button')))
    }
    const sizes = new ResizeObserver(measure)
    const texts = new MutationObserver(measure)
    sizes.observe(box)
    texts.observe(box, { characterData: true, childList: true, subtree: true })
    return () => {
      sizes.disconnect()
      texts.disconnect()
    }
  }, [])
  return { ref, overflows, hasControl }
}

interface Props {
  children: ComponentChildren
  whole?: string // the text that the children abbreviate
  end?: string | undefined // if the children overflow, the second line shows the end of this text
}

// Clamp shows at most two lines. It adds a tab stop only if text is missing.
export function Clamp({ children, whole, end }: Props) {
  const { ref, overflows, hasControl } = useOverflow()
  const isCut = overflows || (whole !== undefined && whole !== children)
  return (
    <span
      class={isCut ? 'clamp cut' : 'clamp'}
      data-whole={whole}
      data-end={overflows ? end : undefined}
      tabIndex={isCut && !hasControl ? 0 : undefined}
    >
      <span ref={ref}>{children}</span>
    </span>
  )
}

// Name cuts an ID in the middle, because related IDs usually differ at the end. A sentence keeps its beginning.
export function Name({ of: name, href }: { of: string; href?: string }) {
  const text = <Clamp end={name.includes(' ') ? undefined : name}>{breakAtUnderscores(name)}</Clamp>
  if (!href) return text
  return (
    <a class="name" href={href}>
      {text}
    </a>
  )
}

// Detail shows a reason or other secondary text below a name.
export function Detail({ children }: { children: ComponentChildren }) {
  return (
    <small>
      <Clamp>{children}</Clamp>
    </small>
  )
}

// breakAtUnderscores lets lines break after the underscores of a name.
export function breakAtUnderscores(name: string): ComponentChildren {
  if (!name.includes('_')) return name
  return name.split(/(?<=_)(?!_)/).map((part, k) => (k === 0 ? part : [<wbr key={k} />, part]))
}
