// Follows a job's log.

import { useEffect, useState } from 'preact/hooks'
import { ApiError, longestWait, path, read, sleep } from './api'
import { visible } from './live'

export interface LogLine {
  seq: number
  time_ms: number
  task: string
  text: string
}

// mostLines is the maximum number of lines to keep. Older lines are dropped.
export const mostLines = 5_000

interface Log {
  lines: LogLine[]
  cut: boolean // older lines were dropped
  error?: string
}

// append adds lines to the log and keeps only the newest mostLines lines.
export function append(log: Log, more: LogLine[]): Log {
  const all = [...log.lines, ...more]
  return { lines: all.slice(-mostLines), cut: log.cut || all.length > mostLines }
}

export function useLogs(job: string): Log {
  const [log, setLog] = useState<Log>({ lines: [], cut: false })
  useEffect(() => {
    const end = new AbortController()
    const follow = async () => {
      let from = 0
      while (!end.signal.aborted) {
        await visible(end.signal)
        try {
          const query = `?from=${from}&wait=${longestWait}`
          const { value } = await read<{ lines: LogLine[] | null; next: number }>(
            path('jobs', job, 'logs') + query,
            end.signal,
          )
          from = value.next
          const more = value.lines ?? []
          if (more.length > 0) setLog((l) => append(l, more))
          else await sleep(500)
        } catch (err) {
          if (end.signal.aborted) return
          if (!(err instanceof ApiError && err.passing)) {
            setLog((l) => ({ ...l, error: err instanceof Error ? err.message : String(err) }))
            return
          }
          await sleep(err.backoff(1_000))
        }
      }
    }
    void follow()
    return () => end.abort()
  }, [job])
  return log
}
