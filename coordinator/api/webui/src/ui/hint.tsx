import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { Live } from '../lib/live'

// Copy is a button that copies text to the clipboard. It renders nothing unless the page is served over HTTPS
// or from localhost, because browsers offer the clipboard only there.
export function Copy({ text, label = 'Copy' }: { text: string; label?: string }) {
  const [done, setDone] = useState(false)
  if (!navigator.clipboard) return null
  const copy = async () => {
    await navigator.clipboard.writeText(text)
    setDone(true)
    setTimeout(() => setDone(false), 1_500)
  }
  return (
    <button type="button" class="quiet" onClick={copy}>
      {done ? 'Copied' : label}
    </button>
  )
}

// Command shows a terminal command that can be copied.
export function Command({ text }: { text: string }) {
  return (
    <div class="command">
      <code>{text}</code>
      <Copy text={text} />
    </div>
  )
}

// Hint is an empty state: it explains why there is nothing to show, and what to do next.
export function Hint({
  title,
  children,
  command,
}: {
  title: string
  children?: ComponentChildren
  command?: string
}) {
  return (
    <div class="hint">
      <p>
        <strong>{title}</strong>
      </p>
      {children && <p>{children}</p>}
      {command && <Command text={command} />}
    </div>
  )
}

// Loaded renders a loaded value, or else a loading or error message.
export function Loaded<T>({ live, children }: { live: Live<T>; children: (value: T) => ComponentChildren }) {
  if (live.error) {
    return (
      <p class="fault" role="alert">
        {live.error.message}
      </p>
    )
  }
  return (
    <>
      {live.lost && (
        <p class="lost" role="status">
          {live.lost} is not responding. This page will reconnect automatically.
        </p>
      )}
      {live.value === undefined ? !live.lost && <p class="dim">Loading…</p> : children(live.value)}
    </>
  )
}
