// What a student has shown on each skill. The Class and Student screens both read it from here, so they agree.
// The coordinator assesses the answers and chooses the reviews. This file only labels and sorts the results.

import { count, percent, plural } from './format'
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
  | 'reviews'
  | 'beyond_data'
  | 'beyond_data_skills'
>

// The statuses of a practised skill. The part before the comma depends only on the student's answers.
export const stuck = 'stuck'
export const struggling = 'in progress, needs help'
export const due = 'done, due for review'
export const inProgress = 'in progress'
export const done = 'done'
export const learned = 'done, learned'

// statuses lists the statuses, the most urgent first.
export const statuses = [stuck, struggling, due, inProgress, done, learned]

// With fewer answers than this, a student cannot be stuck.
export const enoughAnswers = 10

export interface Skill {
  name: string
  status: string
  known: number | undefined // undefined if the leader runs the previous release
  answers: number
  right: number
  retries: number
  streak: number // consecutive correct answers at the end; negative for wrong answers
  lastUs: number | undefined // time of the last answer; undefined if unknown
  p: number | undefined
  isUncertain: boolean // p follows a longer pause than the training data supports
}

export interface Progress {
  student: string
  skills: Skill[] // the most urgent first
  struggle: Schemas['Struggle'] | undefined
  helpWith: Skill[] // the skills with which the student needs help
  next: Standing['next']
}

type Practised = Omit<Schemas['SkillProgress'], 'done' | 'known'> & { done?: boolean; known?: number }

// practisedOf returns the practised skills. A leader of an older release may send no progress.
function practisedOf(s: Standing): [string, Practised][] {
  if (s.progress) return Object.entries(s.progress.skills ?? {})
  return Object.entries(s.mastery ?? {}).map(([name, m]) => {
    const status = s.stuck?.includes(name) ? 'stuck' : (m.status ?? 'learning')
    return [name, { status, answers: m.answers ?? 0, correct: m.correct ?? 0, streak: 0 }]
  })
}

// legacyStatuses labels the skills during a rolling upgrade, while the leader does not send `done`.
const legacyStatuses: Record<string, string> = { learned, 'due for review': due }

function statusOf(s: Standing, name: string, k: Practised): string {
  if (k.status === 'stuck') return stuck
  const unfinished = s.progress?.struggle?.skills?.includes(name) ? struggling : inProgress
  if (k.done === undefined) return legacyStatuses[k.status] ?? unfinished
  if (!k.done) return unfinished
  if (s.reviews?.includes(name)) return due
  return k.status === 'learned' ? learned : done
}

// byUrgency orders skills by status, and then by the probability that the student knows them.
export function byUrgency(a: Skill, b: Skill): number {
  return statuses.indexOf(a.status) - statuses.indexOf(b.status) || (a.known ?? 0) - (b.known ?? 0)
}

export function progressOf(s: Standing): Progress {
  const chances = new Map(Object.entries(s.p ?? {}))
  const skills = practisedOf(s).map(([name, k]) => ({
    name,
    status: statusOf(s, name, k),
    known: k.known,
    answers: k.answers,
    right: k.correct,
    retries: k.retries ?? 0,
    streak: k.streak,
    lastUs: k.last_time_us,
    p: chances.get(name),
    isUncertain: Boolean(s.beyond_data || s.beyond_data_skills?.includes(name)),
  }))
  const reviewRank = (k: Skill) => s.reviews?.indexOf(k.name) ?? 0
  skills.sort((a, b) =>
    a.status === due && b.status === due ? reviewRank(a) - reviewRank(b) : byUrgency(a, b),
  )
  const helpWith = withStatus(skills, stuck, struggling)
  return { student: s.student, skills, struggle: s.progress?.struggle, helpWith, next: s.next }
}

// needsLongRun reports whether the model has a mastery target that no threshold fits.
export function needsLongRun(s: Pick<Standing, 'mastery'>): boolean {
  return Object.values(s.mastery ?? {}).some((m) => m.mastered === 'the data support no promise')
}

export function withStatus(skills: Skill[], ...wanted: string[]): Skill[] {
  return skills.filter((k) => wanted.includes(k.status))
}

export function doneAmong(skills: Skill[]): Skill[] {
  return withStatus(skills, done, learned, due)
}

function listCounts(groups: Record<string, Skill[]>): string {
  return Object.entries(groups)
    .filter(([, skills]) => skills.length > 0)
    .map(([label, skills]) => `${count(skills.length)} ${label}`)
    .join(', ')
}

// tallyOf counts skills by progress, with the model's opinions in brackets: "1 stuck, 3 done (2 learned)".
export function tallyOf(skills: Skill[]): string {
  const progress = listCounts({
    [stuck]: withStatus(skills, stuck),
    [inProgress]: withStatus(skills, inProgress, struggling),
    [done]: doneAmong(skills),
  })
  const opinions = listCounts({
    learned: withStatus(skills, learned),
    'due for review': withStatus(skills, due),
  })
  return opinions ? `${progress} (${opinions})` : progress
}

// knownOf rounds down, so that a skill just below the threshold for done does not seem to have reached it.
export function knownOf({ known }: Pick<Skill, 'known'>): string {
  return percent(known === undefined ? undefined : Math.floor(100 * known) / 100)
}

// retriesOf returns an empty string if no answer on the skill was a retry.
function retriesOf({ retries }: Skill): string {
  if (retries === 0) return ''
  return retries === 1 ? '1 answer was a retry' : `${count(retries)} answers were retries`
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

// detailsOf describes the retries and the latest answers on a skill.
export function detailsOf(k: Skill, nowMs = Date.now()): string {
  const length = Math.abs(k.streak)
  const isInformative = length >= 2 && length < k.answers
  const streak = `the last ${count(length)} ${k.streak > 0 ? 'correct' : 'wrong'}`
  return [retriesOf(k), isInformative && streak, pauseOf(k.lastUs, nowMs)].filter(Boolean).join(' · ')
}
