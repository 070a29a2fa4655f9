import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

interface Props {
  label: string
  tall?: boolean // it scrolls up and down, too
  end?: boolean // it shows its right end first
  children: ComponentChildren
}

// Scroll holds what may be wider than the page. The keyboard can scroll it, too.
export function Scroll({ label, tall, end, children }: Props) {
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    if (end && box.current) box.current.scrollLeft = box.current.scrollWidth
  }, [end])
  return (
    <div ref={box} class={tall ? 'scroll tall' : 'scroll'} role="region" aria-label={label} tabIndex={0}>
      {children}
    </div>
  )
}
