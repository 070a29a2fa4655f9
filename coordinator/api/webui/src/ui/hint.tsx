import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { Live } from '../lib/live'

// Copy puts a text on the clipboard. Browsers allow that to pages with TLS or on this machine only.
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

// Hint stands where a list is empty: why, and what to do next.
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
      {command && (
        <div class="command">
          <code>{command}</code>
          <Copy text={command} />
        </div>
      )}
    </div>
  )
}

// Loaded shows what was read, or why there is nothing to show yet.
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
          The cluster is not responding. This page will reconnect automatically.
        </p>
      )}
      {live.value === undefined ? !live.lost && <p class="dim">Loading…</p> : children(live.value)}
    </>
  )
}
