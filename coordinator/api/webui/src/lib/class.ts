// The data of the Class screen: the list of students, and each student's knowledge state in each skill.

import { write } from './api'
import {
  byUrgency,
  needsLongRun,
  type Progress,
  progressOf,
  type Skill,
  type Standing,
  stuck,
  withStatus,
} from './progress'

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

// readStandings reads the students' knowledge states. An invalid ID is not sent, because it would fail the
// whole request; it is returned as a student without answers. `at` is a date in the browser's time zone, such
// as 2027-06-14, or empty for now.
export async function readStandings(ids: string[], model: string, at: string): Promise<Standing[]> {
  const date = at ? { at, zone: Intl.DateTimeFormat().resolvedOptions().timeZone } : {}
  const valid = (id: string) => new Blob([id]).size <= mostBytes && !id.includes('\0')
  const asked = ids.filter(valid)
  const all: Standing[] = []
  for (let k = 0; k < asked.length; k += mostStudents) {
    const path = `/v1/students/standing?${new URLSearchParams({ model, progress: 'true' })}`
    const reply = await write<{ students: Standing[] }>(path, {
      students: asked.slice(k, k + mostStudents),
      ...date,
    })
    all.push(...reply.students)
  }
  return [...all, ...ids.filter((id) => !valid(id)).map((student) => ({ student, answers: 0, model: null }))]
}

export interface ClassStudent extends Progress {
  bySkill: Map<string, Skill>
}

export interface ClassSkill {
  name: string
  students: Skill[] // one for each student who has practised the skill
  answers: number
  right: number
}

export interface ClassGrid {
  students: ClassStudent[] // the most urgent first
  skills: ClassSkill[] // the hardest first
  needsLongRun: boolean // only a long run of correct answers makes a skill learned
}

// gridOf returns what a class has shown, by student and by skill.
export function gridOf(standings: Standing[]): ClassGrid {
  const students = standings
    .map(progressOf)
    .filter((s) => s.skills.length > 0)
    .map((s) => ({ ...s, bySkill: new Map(s.skills.map((k) => [k.name, k])) }))
    .sort(byNeed)
  return { students, skills: rankSkills(students), needsLongRun: standings.some(needsLongRun) }
}

// byNeed orders students by the number of skills with which they need help, and then by their most urgent skill.
function byNeed(a: Progress, b: Progress): number {
  const [first] = a.skills
  const [second] = b.skills
  return b.helpWith.length - a.helpWith.length || (first && second ? byUrgency(first, second) : 0)
}

// rankSkills orders skills by the number of stuck students, and then by the students' mean fraction of correct
// answers. Among equals, a skill comes last if less than a third of the class has practised it, because one
// student's bad day is not a weakness of the class.
function rankSkills(students: ClassStudent[]): ClassSkill[] {
  const names = new Set(students.flatMap((s) => [...s.bySkill.keys()]))
  const ranked = [...names].map((name) => {
    const all = students.flatMap((s) => s.bySkill.get(name) ?? [])
    const sum = (value: (k: Skill) => number) => all.reduce((total, k) => total + value(k), 0)
    const isRare = 3 * all.length < students.length
    return {
      skill: { name, students: all, answers: sum((k) => k.answers), right: sum((k) => k.right) },
      stuckStudents: withStatus(all, stuck).length,
      ease: Number(isRare) + sum((k) => k.right / Math.max(k.answers, 1)) / all.length,
    }
  })
  return ranked.sort((a, b) => b.stuckStudents - a.stuckStudents || a.ease - b.ease).map((r) => r.skill)
}

export function needingHelp(grid: ClassGrid): ClassStudent[] {
  return grid.students.filter((s) => s.helpWith.length > 0)
}
