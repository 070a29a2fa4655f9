// The layout of a job's timeline, and the text for a stage's CPU time and memory.

import { duration, fileSize } from './format'
import type { Stage } from './types'

type Timed = Pick<Stage, 'started_ms' | 'ended_ms'>

// Span is the position of a bar, in percent of the timeline.
export interface Span {
  left: number
  width: number
}

// timelineOf returns a function that places a stage between the first start and the last end of all stages.
export function timelineOf(stages: Timed[], now: number): (stage: Timed) => Span {
  const endOf = (s: Timed): number => Math.max(s.started_ms, s.ended_ms || now) // the browser's clock may lag
  const started = stages.filter((s) => s.started_ms)
  const first = Math.min(...started.map((s) => s.started_ms))
  const length = Math.max(1, ...started.map((s) => endOf(s) - first))
  return (s) => ({
    left: (100 * (s.started_ms - first)) / length,
    width: (100 * (endOf(s) - s.started_ms)) / length,
  })
}

export function isEstimate(usage: Stage['usage']): boolean {
  return Boolean(usage?.estimated || usage?.partial)
}

// describeUsage returns a text such as "CPU 12 s · 1.5 GiB", with a tilde before estimates.
export function describeUsage(usage: Stage['usage']): string {
  if (!usage) return ''
  const mark = isEstimate(usage) ? '~' : ''
  const cpu = usage.cpu_ms < 1_000 ? '< 1 s' : mark + duration(usage.cpu_ms)
  return usage.peak_memory_bytes ? `CPU ${cpu} · ${mark}${fileSize(usage.peak_memory_bytes)}` : `CPU ${cpu}`
}
