// The times of schedules and their runs.

import { calendarTime } from './format'
import type { Schedule } from './types'

export function zoneOf(s: Schedule): string {
  return s.when.zone || 'UTC'
}

// localTime formats a time in the browser's zone. It includes the day if that differs from the day in `zone`.
export function localTime(ms: number, zone: string): string {
  const [day, time = ''] = calendarTime(ms).split(', ')
  return calendarTime(ms, zone).startsWith(`${day},`) ? time : calendarTime(ms)
}
