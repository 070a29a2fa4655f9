import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'

interface Props {
  run: () => Promise<unknown>
  class?: string
  label?: string // for screen readers, where the button shows a sign
  pressed?: boolean
  children: ComponentChildren
}

// Act is a button that does something harmless at once, and says beside itself if that fails.
export function Act({ run, label, pressed, children, class: look }: Props) {
  const [fault, setFault] = useState('')
  const press = () => {
    setFault('')
    run().catch((err) => setFault(err instanceof Error ? err.message : String(err)))
  }
  return (
    <>
      <button type="button" class={look} aria-label={label} aria-pressed={pressed} onClick={press}>
        {children}
      </button>
      {fault && (
        <small class="refused" role="alert">
          {fault}
        </small>
      )}
    </>
  )
}
