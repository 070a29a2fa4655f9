import { useLayoutEffect, useRef } from 'preact/hooks'
import { setQuery } from '../lib/route'

interface Props {
  label: string
  inline?: boolean
  param: string
  value: string // of the parameter in the current URL
  note?: string | false // follows the input
}

type Attributes = { type: 'search'; placeholder?: string } | { type: 'date'; min: string }

// QueryInput edits a URL parameter, and follows the URL after a navigation. It is not a controlled input, because the
// URL changes asynchronously, so a render in between would undo a keystroke.
export function QueryInput({ label, inline, note, param, value, ...attributes }: Props & Attributes) {
  const input = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => {
    if (input.current && input.current.value !== value) input.current.value = value
  }, [value])
  return (
    <label class={inline ? 'inline' : undefined}>
      {label}
      <input ref={input} {...attributes} onInput={(e) => setQuery(param, e.currentTarget.value)} />
      {note}
    </label>
  )
}
