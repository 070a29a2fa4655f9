// The data of the Class screen: the list of students, and each student's progress.

import { write } from './api'
import { latestAnswerMs, type Period, periodOf } from './period'
import type { Standing } from './progress'

// Limits of POST /v1/students/standing.
const mostStudents = 100
const mostBytes = 256 // maximum length of a student ID

// cleanIds trims spaces and byte order marks from the IDs, and removes duplicates and empty IDs.
export function cleanIds(ids: string[]): string[] {
  return [...new Set(ids.map((id) => id.trim()).filter(Boolean))]
}

// parseIds parses IDs pasted from a spreadsheet. They may be quoted, and are separated by newlines, commas,
// semicolons or tabs.
export function parseIds(text: string): string[] {
  const fields = [...text.matchAll(/"((?:[^"]|"")*)"|[^\s,;][^\r\n,;\t]*/g)]
  return cleanIds(fields.map(([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain))
}

// formatIds is the inverse of parseIds.
export function formatIds(ids: string[]): string {
  return ids.map((id) => (/[\r\n,;\t"]/.test(id) ? `"${id.replaceAll('"', '""')}"` : id)).join('\n')
}

// readBatch asks for progress only.
async function readBatch(students: string[], query: Record<string, string>): Promise<Standing[]> {
  const path = `/v1/students/standing?${new URLSearchParams({ ...query, progress: 'true', fields: '' })}`
  const reply = await write<{ students: Standing[] }>(path, { students })
  return reply.students
}

// readStandings reads the students' progress. An invalid ID is not sent, because it would fail the whole request;
// it is returned as a student without answers.
async function readStandings(ids: string[], query: Record<string, string>): Promise<Standing[]> {
  const valid = (id: string) => new Blob([id]).size <= mostBytes && !id.includes('\0')
  const asked = ids.filter(valid)
  const all: Standing[] = []
  for (let k = 0; k < asked.length; k += mostStudents) {
    all.push(...(await readBatch(asked.slice(k, k + mostStudents), query)))
  }
  return [...all, ...ids.filter((id) => !valid(id)).map((student) => ({ student, answers: 0, model: null }))]
}

export interface ClassWork {
  all: Standing[]
  period: Period
}

// readClass finds the class's latest answer, and then reads the work in the period that ends there. `query` has
// the model, and the parameters of a forecast, which the first read omits.
export async function readClass(
  ids: string[],
  length: string | null,
  query: Record<string, string>,
): Promise<ClassWork> {
  const today = await readStandings(ids, { model: query.model ?? '' })
  const period = periodOf(length, latestAnswerMs(today))
  const all = await readStandings(ids, { ...query, work: period.work })
  return { period, all: all.map((s, k) => ({ ...s, today: today[k]?.progress })) }
}
