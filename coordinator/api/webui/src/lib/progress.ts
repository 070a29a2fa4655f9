// What a student has shown on each skill. The Class and Student screens both read it from here, so they agree.
// The coordinator decides each status.

import { count, plural } from './format'
import type { Schemas, Student } from './types'

export type Standing = Pick<
  Student,
  | 'student'
  | 'answers'
  | 'model'
  | 'why'
  | 'p'
  | 'next'
  | 'mastery'
  | 'stuck'
  | 'progress'
  | 'beyond_data'
  | 'beyond_data_skills'
>

// The statuses of a practised skill.
export const stuck = 'stuck'
export const due = 'due for review'
export const learning = 'learning'
export const learned = 'learned'

// statuses lists the statuses, the most urgent first.
export const statuses = [stuck, due, learning, learned]

// strugglesText is shown instead of "learning" for a skill on which the student needs help.
export const strugglesText = 'learning, needs help'

// With fewer answers than this, a student cannot be stuck.
export const enoughAnswers = 10

export interface Skill {
  name: string
  status: string
  answers: number
  right: number
  streak: number // consecutive correct answers at the end; negative for wrong answers
  lastUs: number | undefined // time of the last answer; undefined if the model ignores times
  p: number | undefined
  isUncertain: boolean // p follows a longer pause than the training data supports
}

export interface Progress {
  student: string
  skills: Skill[] // the most urgent first
  struggle: Schemas['Struggle'] | undefined
  helpWith: Skill[] // the skills with which the student needs help
}

// practisedOf returns the practised skills. A leader of the previous release sends no progress.
function practisedOf(s: Standing): [string, Schemas['SkillProgress']][] {
  if (s.progress) return Object.entries(s.progress.skills ?? {})
  return Object.entries(s.mastery ?? {}).map(([name, m]) => {
    const status = s.stuck?.includes(name) ? stuck : (m.status ?? learning)
    return [name, { status, answers: m.answers ?? 0, correct: m.correct ?? 0, streak: 0 }]
  })
}

// byUrgency orders skills by status, and then by the fraction of correct answers. The fraction is smoothed, so
// that 0 of 1 comes after 1 of 9.
export function byUrgency(a: Skill, b: Skill): number {
  const fraction = (k: Skill) => (k.right + 1) / (k.answers + 2)
  return statuses.indexOf(a.status) - statuses.indexOf(b.status) || fraction(a) - fraction(b)
}

export function progressOf(s: Standing): Progress {
  const chances = new Map(Object.entries(s.p ?? {}))
  const skills = practisedOf(s).map(([name, k]) => ({
    name,
    status: k.status,
    answers: k.answers,
    right: k.correct,
    streak: k.streak,
    lastUs: s.progress?.timeless ? undefined : k.last_time_us,
    p: chances.get(name),
    isUncertain: Boolean(s.beyond_data || s.beyond_data_skills?.includes(name)),
  }))
  const struggle = s.progress?.struggle
  const strugglesWith = (k: Skill) => k.status === learning && struggle?.skills?.includes(k.name)
  const needsHelp = (k: Skill) => Boolean(k.status === stuck || strugglesWith(k))
  // Among equally urgent skills, the policy's choice comes first, so that the suggested skill leads the table.
  const groupOf = (k: Skill) => statuses.indexOf(k.status) + (needsHelp(k) ? 0 : statuses.length)
  const isNext = (k: Skill) => Number(k.name === s.next?.skill)
  skills.sort((a, b) => groupOf(a) - groupOf(b) || isNext(b) - isNext(a) || byUrgency(a, b))
  return { student: s.student, skills, struggle, helpWith: skills.filter(needsHelp) }
}

// needsLongRun reports whether the model has a mastery target that no threshold fits.
export function needsLongRun(s: Pick<Standing, 'mastery'>): boolean {
  return Object.values(s.mastery ?? {}).some((m) => m.mastered === 'the data support no promise')
}

export function withStatus(skills: Skill[], status: string): Skill[] {
  return skills.filter((k) => k.status === status)
}

// tallyOf counts skills by status: "1 stuck, 3 learned".
export function tallyOf(skills: Skill[]): string {
  return statuses
    .map((status) => ({ status, n: withStatus(skills, status).length }))
    .filter(({ n }) => n > 0)
    .map(({ status, n }) => `${count(n)} ${status}`)
    .join(', ')
}

export interface Focus {
  kind: 'help' | 'review' | 'practice' | 'none'
  skills: Skill[]
}

// focusOf returns the skills that the student's headline names, and why.
export function focusOf(p: Progress): Focus {
  const all: Focus[] = [
    { kind: 'help', skills: p.helpWith },
    { kind: 'review', skills: withStatus(p.skills, due) },
    { kind: 'practice', skills: withStatus(p.skills, learning) },
  ]
  return all.find((f) => f.skills.length > 0) ?? { kind: 'none', skills: [] }
}

// suggestionOf returns the skill to work on next. `next` is the policy's choice for the next question. The
// policy interleaves other skills with an urgent skill, so its choice counts only if no skill is more urgent.
export function suggestionOf(p: Progress, next: string | undefined): string | undefined {
  return focusOf(p).skills[0]?.name ?? next
}

export function rightOf(k: Pick<Skill, 'right' | 'answers'>): string {
  return `${count(k.right)} of ${count(k.answers)}`
}

const dayMs = 86_400_000

// pauseOf says how long ago a time in microseconds was. It returns an empty string for less than two days.
export function pauseOf(lastUs: number | undefined, nowMs = Date.now()): string {
  const days = lastUs ? Math.floor((nowMs - lastUs / 1_000) / dayMs) : 0
  if (days < 2) return ''
  return `last practised ${days < 14 ? plural(days, 'day') : plural(Math.round(days / 7), 'week')} ago`
}

// recencyOf describes the latest answers on a skill.
export function recencyOf(k: Skill, nowMs = Date.now()): string {
  const length = Math.abs(k.streak)
  const isInformative = length >= 2 && length < k.answers
  const streak = `the last ${count(length)} ${k.streak > 0 ? 'correct' : 'wrong'}`
  return [isInformative && streak, pauseOf(k.lastUs, nowMs)].filter(Boolean).join(' · ')
}
