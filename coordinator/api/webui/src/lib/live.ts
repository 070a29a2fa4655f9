// Hooks that keep API values up to date with blocking queries or polling.

import { useEffect, useState } from 'preact/hooks'
import { ApiError, longestWait, read, sleep } from './api'
import { onToken } from './token'

export interface Live<T> {
  value?: T
  error?: ApiError // a permanent error; the request is not retried
  lost?: 'This coordinator' | 'The cluster' // what is not responding; the value may be stale
  cached?: boolean // the value is from an earlier visit, and the first response is still pending
}

// leastGap is the minimum interval between requests, in milliseconds. It limits the load on a busy cluster.
const leastGap = 600

// plainGap is the polling interval for endpoints that do not block because their data is not replicated
// state.
const plainGap = 3_000

const longestPause = 5_000

// once is the `wait` value that reads a path only once.
const once = ''

// polled is the `wait` value for a path that does not support blocking queries.
const polled = 'polled'

// latest caches the last value of each path, so that a reopened screen shows data immediately.
let latest = new Map<string, unknown>()
const mostLatest = 40

// The next user must not see the previous user's data. A new map also keeps out responses that arrive late.
onToken(() => {
  latest = new Map()
})

function keep(path: string, value: unknown): void {
  if (path.startsWith('/v1/students/')) return // never show a cached estimate from a rolled-back version
  if (path === '/v1/skills') return // never add a former default model to a URL
  latest.delete(path)
  latest.set(path, value)
  const oldest = latest.keys().next()
  if (latest.size > mostLatest && !oldest.done) latest.delete(oldest.value)
}

// hiding aborts pending requests when the tab is hidden, which frees their connections for other tabs.
let hiding = new AbortController()
globalThis.document?.addEventListener('visibilitychange', () => {
  if (!document.hidden) return
  hiding.abort()
  hiding = new AbortController()
})

// visible resolves when the tab is visible. A hidden tab sends no requests, because browsers allow few
// connections per host.
export function visible(signal: AbortSignal): Promise<void> {
  if (!document.hidden) return Promise.resolve()
  return new Promise((done) => {
    const check = () => {
      if (document.hidden && !signal.aborted) return
      document.removeEventListener('visibilitychange', check)
      done()
    }
    document.addEventListener('visibilitychange', check)
    signal.addEventListener('abort', check)
  })
}

// mostBlocking is the maximum number of blocking queries. Browsers allow six connections per host, and writes
// and other reads need the rest.
const mostBlocking = 4

// blocking has the signals of the request loops that may send blocking queries.
const blocking = new Set<AbortSignal>()

// mayBlock reserves a connection for a request loop until it ends. It returns false if none is free.
function mayBlock(signal: AbortSignal): boolean {
  for (const other of blocking) if (other.aborted) blocking.delete(other)
  if (blocking.size < mostBlocking) blocking.add(signal)
  return blocking.has(signal)
}

// follow reads a path repeatedly until the signal is aborted.
async function follow<T>(path: string, wait: string, signal: AbortSignal, show: (l: Live<T>) => void) {
  let index = 0
  let pause = leastGap
  let value = latest.get(path) as T | undefined
  while (!signal.aborted) {
    await visible(signal)
    const blocks = wait !== once && wait !== polled && mayBlock(signal)
    const began = Date.now()
    const seen = hiding.signal
    const cache = latest
    try {
      const query = `${path.includes('?') ? '&' : '?'}index=${index}&wait=${wait}`
      const answer = await read<T>(blocks ? path + query : path, AbortSignal.any([signal, seen]))
      index = answer.index
      value = answer.value
      pause = blocks && index > 0 ? leastGap : plainGap
      if (cache === latest) keep(path, value)
      show({ value })
      if (wait === once) return
    } catch (err) {
      if (signal.aborted) return
      if (seen.aborted) continue
      if (!(err instanceof ApiError)) throw err
      if (!err.passing) {
        blocking.delete(signal)
        show({ error: err })
        return
      }
      index = 0 // a new leader may be at a different index
      pause = err.backoff(Math.min(Math.max(pause, leastGap) * 2, longestPause))
      const lost = err.code === 'unreachable' ? 'This coordinator' : 'The cluster'
      show(value === undefined ? { lost } : { value, lost })
    }
    await sleep(Math.max(0, pause - (Date.now() - began)))
  }
}

// A Follower shares one request loop among all components that show a path, because browsers allow few
// connections per host.
interface Follower {
  end: AbortController
  shows: Set<(live: Live<unknown>) => void>
  last?: Live<unknown>
}

const followers = new Map<string, Follower>()

// share calls show with each new value of a path. It returns a function that unsubscribes. A new turn
// reads the path again, even while other components still show the previous turn.
function share(path: string, wait: string, turn: unknown, show: (live: Live<unknown>) => void): () => void {
  const key = JSON.stringify([wait, turn, path])
  const known = followers.get(key)
  const f: Follower = known ?? { end: new AbortController(), shows: new Set() }
  f.shows.add(show)
  if (known) {
    if (f.last) show(f.last)
  } else {
    followers.set(key, f)
    void follow(path, wait, f.end.signal, (live) => {
      f.last = live
      for (const each of f.shows) each(live)
    })
  }
  return () => {
    f.shows.delete(show)
    if (f.shows.size > 0) return
    f.end.abort()
    followers.delete(key)
  }
}

// useLive follows an API path, or reads nothing if the path is undefined. Some values, such as training
// progress, are not replicated state, so their changes do not end a blocking query. Use a short `wait` for
// them.
export function useLive<T>(path: string | undefined, wait = longestWait, turn: unknown = 0): Live<T> {
  const [live, setLive] = useState<{ path?: string | undefined; now: Live<T> }>({ now: {} })
  useEffect(() => {
    if (!path) return
    return share(path, wait, turn, (now) => setLive({ path, now: now as Live<T> }))
  }, [path, wait, turn])
  if (live.path === path) return live.now
  const value = path === undefined ? undefined : (latest.get(path) as T | undefined)
  return value === undefined ? {} : { value, cached: true }
}

// useOnce reads an API path once, retrying transient errors. It reads the path again whenever `turn` changes.
export function useOnce<T>(path: string | undefined, turn?: unknown): Live<T> {
  return useLive<T>(path, once, turn)
}

// usePolled polls a path that does not support blocking queries.
export function usePolled<T>(path: string): Live<T> {
  return useLive<T>(path, polled)
}

// useNow returns the current time, and updates it at an interval of `every` milliseconds.
export function useNow(every = 5_000): number {
  const [now, setNow] = useState(Date.now())
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), every)
    return () => clearInterval(timer)
  }, [every])
  return now
}
