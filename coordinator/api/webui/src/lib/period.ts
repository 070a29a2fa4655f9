// The period of work that the Class and Student screens show. It ends with the latest answer rather than today, so a
// class is not empty after a holiday.

import { count } from './format'
import type { Standing } from './progress'

export const dayMs = 86_400_000

// A length counts days, or else each student's answers if no answer has a date. The ID is the URL parameter "period".
const week = { id: '', label: 'Latest week', days: 7, answers: 100 }
export const lengths = [
  { id: 'day', label: 'Latest day', days: 1, answers: 20 },
  week,
  { id: 'month', label: 'Latest 4 weeks', days: 28, answers: 400 },
  { id: 'all', label: 'All answers', days: 0, answers: 1e9 },
]

export interface Period {
  endMs: number // time of the latest answer; 0 without dates
  work: string // the API parameter that selects the period
  text: string
  isPast: boolean // the latest answer is more than a week old
}

// latestAnswerMs returns 0 if no answer has a date. A wrong clock cannot move the result into the future.
export function latestAnswerMs(students: Standing[], nowMs = Date.now()): number {
  const skills = students.flatMap((s) => Object.values(s.progress?.skills ?? {}))
  const latestUs = skills.reduce((latest, k) => Math.max(latest, k.last_time_us ?? 0), 0)
  return Math.min(Math.floor(latestUs / 1_000), nowMs)
}

const dates = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' })

// periodOf returns a period of whole days in the browser's time zone.
export function periodOf(length: string | null, endMs: number, nowMs = Date.now()): Period {
  const { days, answers } = lengths.find((l) => l.id === length) ?? week
  const period = { endMs, work: String(answers), isPast: endMs > 0 && nowMs - endMs > week.days * dayMs }
  if (days === 0) return { ...period, text: 'all answers' }
  if (endMs === 0) return { ...period, text: `latest ${count(answers)} answers` }
  const end = new Date(endMs)
  const start = new Date(end.getFullYear(), end.getMonth(), end.getDate() - days + 1)
  return { ...period, work: start.toISOString(), text: dates.formatRange(start, end) }
}
