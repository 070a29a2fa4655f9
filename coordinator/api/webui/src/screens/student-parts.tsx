// Components and texts that the Student and Class screens share.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { count, moment, percent } from '../lib/format'
import { detailsOf, type Progress, rightOf, type Skill, stuck, withStatus } from '../lib/progress'
import { link, setQuery } from '../lib/route'
import { useMay } from '../lib/session'
import { SkillName, useServedModels } from '../lib/skill-names'
import type { Student } from '../lib/types'

export const chanceMeans =
  "The model's estimate that the next answer is correct. It also depends on other skills and on how hard the skill is, so it can be high after few correct answers."
export const longRunMeans =
  'A skill is learned only after a long run of correct answers, because the training data does not support the target accuracy.'
export const guessMeans = 'The training data has too few answers after such a long break.'
export const noAnswersMeans =
  'The student may be new, or may have answers only in another course. Otherwise, check the spelling: IDs are case-sensitive.'

// ModelChoice shows a selector if several models are serving, or if the URL's model is not serving.
export function ModelChoice({ model }: { model: string }) {
  const served = useServedModels()
  const chosen = model || served[0] || ''
  const names = new Set([...served, chosen])
  if (names.size < 2 || served.length === 0) return null
  return (
    <label>
      Model
      <select value={chosen} onChange={(e) => setQuery('model', e.currentTarget.value)}>
        {[...names].map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </label>
  )
}

// today returns the browser's date, such as 2027-06-14.
export const today = () => moment(Date.now()).slice(0, 10)

// futureDay formats a date such as 2027-06-14 as "14 Jun 2027". It returns an empty string for today or
// earlier.
export function futureDay(date: string): string {
  const noon = Date.parse(`${date}T12:00`)
  return date > today() && noon > 0 ? calendarDay(noon) : ''
}

// DateChoice sets the URL parameter "at".
export function DateChoice({ date }: { date: string }) {
  return (
    <label>
      Forecast date
      <input
        type="date"
        min={today()}
        defaultValue={date}
        onChange={(e) => setQuery('at', e.currentTarget.value)}
      />
      {date && !futureDay(date) && date !== today() && 'Choose today or a later date.'}
    </label>
  )
}

// EstimatedBy lists the distinct model versions that produced the estimates.
export function EstimatedBy({ models }: { models: Student['model'][] }) {
  const byName = new Map(models.flatMap((m) => (m ? [[`${m.name}@${m.version}`, m]] : [])))
  const linked = useMay('viewer')
  if (byName.size === 0) return null
  return (
    <>
      {' · chances and advice by'}
      {[...byName].map(([name, m], k) => (
        <>
          {k > 0 ? ' and ' : ' '}
          {linked ? <a href={link(['models', m.name, m.version])}>{name}</a> : name}
        </>
      ))}
    </>
  )
}

// Chance shows a skill's chance, and marks it if it is uncertain.
export function Chance({ of: k }: { of: Skill | undefined }) {
  return (
    <span class="dim" title={k?.isUncertain ? guessMeans : undefined}>
      {percent(k?.p)}
      {k?.isUncertain && <em> uncertain</em>}
    </span>
  )
}

// fewNames is the number of names to which a long list is shortened.
const fewNames = 4

// shorten returns the first entries of a long list, and a text for the rest.
function shorten<T>(all: T[]): [shown: T[], rest: string] {
  const more = all.length - fewNames
  return more <= 1 ? [all, ''] : [all.slice(0, fewNames), ` and ${count(more)} more`]
}

export function listOf(names: string[]): string {
  const [shown, rest] = shorten(names)
  return shown.join(', ') + rest
}

// SkillList separates skills by semicolons, because their names may contain commas.
export function SkillList({ of: skills }: { of: Skill[] }) {
  const [shown, rest] = shorten(skills)
  return (
    <>
      {shown.map((k, n) => [n > 0 && '; ', <SkillName key={k.name} of={k.name} />])}
      {rest}
    </>
  )
}

const purposes: Record<string, string> = {
  start: 'a new skill',
  practice: 'not done yet',
  extra: 'done, but the model advises more practice',
  stuck: 'the student is stuck on it',
  refresh: 'done, but possibly forgotten',
  review: 'a review',
}

// NextSkill shows the skill that the coordinator recommends, and the purpose.
export function NextSkill({ of: next }: { of: NonNullable<Student['next']> }) {
  const purpose = purposes[next.purpose ?? '']
  return (
    <>
      <strong>
        <SkillName of={next.skill} />
      </strong>
      {purpose && ` (${purpose})`}
    </>
  )
}

// NoModel explains why a screen shows progress only. `students` lists the affected students of a class.
export function NoModel({ why, students }: { why: string | undefined; students?: string[] }) {
  return (
    <p class="note wait">
      <strong>No model responded{students && ` for ${listOf(students)}`}.</strong> Progress does not need a
      model, but chances and the confirmation “learned” do.{why && ` Reason: ${why}`}
    </p>
  )
}

// HelpReasons says with which skills a student needs help, and why.
export function HelpReasons({ of: { helpWith, struggle } }: { of: Progress }) {
  const stuckOn = withStatus(helpWith, stuck)
  const [shown] = shorten(stuckOn)
  const struggling = helpWith.filter((k) => struggle?.skills?.includes(k.name))
  return (
    <ul class="help-reasons">
      {struggle && (
        <li>
          Only {struggle.correct} of the last {struggle.answers} first tries are correct, across{' '}
          <strong>
            <SkillList of={struggling} />
          </strong>
          . The student may be guessing.
        </li>
      )}
      {shown.map((k) => (
        <li key={k.name}>
          Stuck on{' '}
          <strong>
            <SkillName of={k.name} />
          </strong>
          : {[`${rightOf(k)} correct`, detailsOf(k)].filter(Boolean).join(' · ')}
        </li>
      ))}
      {shown.length < stuckOn.length && <li>Stuck on {count(stuckOn.length - shown.length)} more skills</li>}
    </ul>
  )
}

interface FirstProps<T> {
  rows: T[]
  first: number
  noun: string // in the plural
  children: (shown: T[]) => ComponentChildren
}

// mostAtOnce limits the number of rows that one click adds, so that the browser does not stall.
const mostAtOnce = 200

// FirstRows shows the first rows of a list, and more on demand.
export function FirstRows<T>({ rows, first, noun, children }: FirstProps<T>) {
  const [most, setMost] = useState(first)
  const left = rows.length - most
  return (
    <>
      {children(rows.slice(0, most))}
      {left > 0 && (
        <p>
          <button type="button" onClick={() => setMost(most + mostAtOnce)}>
            {left > mostAtOnce ? `Show ${mostAtOnce} more of` : 'Show all'} {count(rows.length)} {noun}
          </button>
        </p>
      )}
    </>
  )
}

// calendarDay returns a day as "14 Jun 2027".
export function calendarDay(ms: number): string {
  return new Date(ms).toLocaleDateString('en-GB', { dateStyle: 'medium' })
}
