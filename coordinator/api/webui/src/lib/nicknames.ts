// Keeps an open view working when a job's nickname changes.

import { useEffect } from 'preact/hooks'
import type { Live } from './live'
import { link, parseRoute } from './route'
import type { Marked } from './types'

// useJobIDsInURL replaces nicknames in the URL with the IDs of the jobs that were read. A job name stays, because it
// means the newest job. A cached value is ignored, because its nickname may belong to another job by now.
export function useJobIDsInURL<T>(live: Live<T>, jobsOf: (value: T) => Marked[]): void {
  useEffect(() => {
    if (live.value === undefined || live.cached || live.lost) return
    const jobs = jobsOf(live.value)
    const idOf = (ref: string) => jobs.find((j) => j.nickname === ref)?.id ?? ref
    const { parts, query } = parseRoute(location.hash)
    const pinned = link(
      parts.map((part, k) => (k === 1 ? idOf(part) : part)),
      [...query].map(([name, value]) => [name, name === 'job' ? idOf(value) : value]),
    )
    if (pinned !== link(parts, [...query])) location.replace(pinned)
  }, [live])
}
