// Values that follow the cluster: each is read by blocking queries, one after another.

import { useEffect, useState } from 'preact/hooks'
import { ApiError, read, sleep } from './api'

export interface Live<T> {
  value?: T
  error?: ApiError // of a request that will not succeed by itself
  lost?: boolean // the value may be old: nobody answers now
}

// Least time between two requests, so that a busy cluster is not asked without end.
const leastGap = 600

// The time between two requests for what is not of the replicated state: their answers do not wait.
const plainGap = 3_000

const longestPause = 5_000

// The wait of a path that is read once.
const once = ''

// The wait of a path that has no blocking queries.
const polled = 'polled'

// latest has the last values by path, so that a screen that is opened again shows something at once.
const latest = new Map<string, unknown>()
const mostLatest = 40

function keep(path: string, value: unknown): void {
  if (path.startsWith('/v1/students/')) return // an estimate of a version that was rolled back must not be shown again
  latest.delete(path)
  latest.set(path, value)
  const oldest = latest.keys().next()
  if (latest.size > mostLatest && !oldest.done) latest.delete(oldest.value)
}

// hiding ends the requests that wait when the page is hidden, so that other tabs get their connections.
let hiding = new AbortController()
globalThis.document?.addEventListener('visibilitychange', () => {
  if (!document.hidden) return
  hiding.abort()
  hiding = new AbortController()
})

// visible resolves when the page is seen. A hidden one asks nothing: browsers allow few connections.
function visible(signal: AbortSignal): Promise<void> {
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

// follow reads a path again and again until the signal ends it.
async function follow<T>(path: string, wait: string, signal: AbortSignal, show: (l: Live<T>) => void) {
  const blocks = wait !== once && wait !== polled
  let index = 0
  let pause = leastGap
  let value = latest.get(path) as T | undefined
  while (!signal.aborted) {
    await visible(signal)
    const began = Date.now()
    const seen = hiding.signal
    try {
      const query = `${path.includes('?') ? '&' : '?'}index=${index}&wait=${wait}`
      const answer = await read<T>(blocks ? path + query : path, AbortSignal.any([signal, seen]))
      index = answer.index
      value = answer.value
      pause = blocks && index > 0 ? leastGap : plainGap
      keep(path, value)
      show({ value })
      if (wait === once) return
    } catch (err) {
      if (signal.aborted) return
      if (seen.aborted) continue
      if (!(err instanceof ApiError)) throw err
      if (!err.passing) {
        show({ error: err })
        return
      }
      index = 0 // another leader may have another count
      pause = err.backoff(Math.min(Math.max(pause, leastGap) * 2, longestPause))
      show(value === undefined ? { lost: true } : { value, lost: true })
    }
    await sleep(Math.max(0, pause - (Date.now() - began)))
  }
}

// A Follower reads a path for all parts of the page that show it: browsers allow few connections.
interface Follower {
  end: AbortController
  shows: Set<(live: Live<unknown>) => void>
  last?: Live<unknown>
}

const followers = new Map<string, Follower>()

// share calls show with each new value of a path, until the function that it returns is called.
function share(path: string, wait: string, show: (live: Live<unknown>) => void): () => void {
  const key = `${wait} ${path}`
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

// useLive follows a path of the API; without one it reads nothing. Some values, such as the progress of a
// training, change without the replicated state: a short wait reads them often enough.
export function useLive<T>(path: string | undefined, wait = '30s', turn: unknown = 0): Live<T> {
  const [live, setLive] = useState<{ path?: string | undefined; now: Live<T> }>({ now: {} })
  useEffect(() => {
    if (!path) return
    return share(path, wait, (now) => setLive({ path, now: now as Live<T> }))
  }, [path, wait, turn])
  if (live.path === path) return live.now
  const value = path === undefined ? undefined : (latest.get(path) as T | undefined)
  return value === undefined ? {} : { value }
}

// useOnce reads a path of the API once, which it tries until somebody answers, and again whenever turn changes.
export function useOnce<T>(path: string | undefined, turn?: unknown): Live<T> {
  return useLive<T>(path, once, turn)
}

// usePolled reads a path that has no blocking queries every few seconds.
export function usePolled<T>(path: string): Live<T> {
  return useLive<T>(path, polled)
}

// useNow returns the time, anew after each so many milliseconds.
export function useNow(every = 5_000): number {
  const [now, setNow] = useState(Date.now())
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), every)
    return () => clearInterval(timer)
  }, [every])
  return now
}
