// Components and texts that the Student and Class screens share.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { distinctPartOf } from '../lib/abbreviate'
import { count, moment, plural } from '../lib/format'
import { lengths, type Period } from '../lib/period'
import type { Skill, Standing } from '../lib/progress'
import { link, setQuery } from '../lib/route'
import { useMay } from '../lib/session'
import { useServedModels, useSkillName } from '../lib/skill-names'
import type { Student } from '../lib/types'
import { breakAtUnderscores, Clamp } from '../ui/clamp'
import { QueryInput } from '../ui/query-input'

export const noAnswersMeans =
  'The student may be new, or may have answers only in another course. Otherwise, check the spelling: IDs are case-sensitive.'

// ModelChoice shows a selector if several models are serving, or if the URL's model is not serving.
export function ModelChoice({ model }: { model: string }) {
  const served = useServedModels()
  const choose = (name: string) => {
    setQuery('skill', '') // the Questions screen's filter names a skill of the previous model
    setQuery('model', name)
  }
  const chosen = model || served[0] || ''
  const names = new Set([...served, chosen])
  if (names.size < 2 || served.length === 0) return null
  return (
    <label>
      Model
      <select value={chosen} onChange={(e) => choose(e.currentTarget.value)}>
        {[...names].map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </label>
  )
}

// today returns the browser's date, such as 2027-06-14.
const today = () => moment(Date.now()).slice(0, 10)

// futureDay formats a date such as 2027-06-14 as "14 Jun 2027". It returns an empty string for today or
// earlier.
export function futureDay(date: string): string {
  const noon = Date.parse(`${date}T12:00`)
  return date > today() && noon > 0 ? calendarDay(noon) : ''
}

// forecastQuery returns the API parameters for a forecast, or none unless the date is in the future.
export function forecastQuery(date: string): Record<string, string> {
  return futureDay(date) ? { at: date, zone: Intl.DateTimeFormat().resolvedOptions().timeZone } : {}
}

// PeriodChoice sets the URL parameter "period".
export function PeriodChoice({ id, isUndated }: { id: string | null; isUndated: boolean }) {
  return (
    <label>
      Period
      <select
        value={lengths.find((l) => l.id === id)?.id ?? ''}
        onChange={(e) => setQuery('period', e.currentTarget.value)}
      >
        {lengths.map((l) => (
          <option key={l.id} value={l.id}>
            {isUndated && l.days > 0 ? `Latest ${l.answers} answers` : l.label}
          </option>
        ))}
      </select>
    </label>
  )
}

// TimeNotes says if a screen is not about today.
export function TimeNotes({ period, date }: { period: Period; date: string }) {
  const day = futureDay(date)
  return (
    <>
      {period.isPast && <p class="note wait">No answers since {calendarDay(period.endMs)}.</p>}
      {day && <p class="note">Reviews are a forecast for {day}, assuming no practice before then.</p>}
    </>
  )
}

// HistoryWarning says that the verdicts may rest on an incomplete history.
export function HistoryWarning({ of: warning }: { of: string | undefined }) {
  if (!warning) return null
  return (
    <p class="note wait">
      <strong>Earlier answers may be missing.</strong> Tell your operator: {warning}
    </p>
  )
}

// ExcludedAnswers says how many answers of the students do not count.
export function ExcludedAnswers({ of: students }: { of: Standing[] }) {
  const excluded = students.reduce((sum, s) => sum + (s.excluded ?? 0), 0)
  if (excluded === 0) return null
  return (
    <p class="note">
      <strong>
        {plural(excluded, 'answer')} {excluded === 1 ? 'is' : 'are'} excluded,
      </strong>{' '}
      because an answer key was wrong. The Questions screen lists the resolved questions.
    </p>
  )
}

// DateChoice sets the URL parameter "at".
export function DateChoice({ date }: { date: string }) {
  const isPast = date !== '' && !futureDay(date) && date !== today()
  const note = isPast && 'Choose today or a later date.'
  return <QueryInput label="Forecast date" type="date" param="at" value={date} min={today()} note={note} />
}

// AdviceBy names the model version that responded.
export function AdviceBy({ model: m }: { model: NonNullable<Student['model']> }) {
  const name = `${m.name}@${m.version}`
  return (
    <> · advice by {useMay('viewer') ? <a href={link(['models', m.name, m.version])}>{name}</a> : name}</>
  )
}

// prefixOf marks a skill whose name is a number, which could be mistaken for a count or a student's ID.
function prefixOf(name: string): string {
  return /^[\d.+]+$/.test(name) ? 'Skill ' : ''
}

// useSkillLabel returns a function that gives the text of a SkillLabel.
export function useSkillLabel(): (skill: string) => string {
  const nameOf = useSkillName()
  return (skill) => prefixOf(nameOf(skill)) + nameOf(skill)
}

export function SkillLabel({ of: skill }: { of: string }) {
  return <>{breakAtUnderscores(useSkillLabel()(skill))}</>
}

// SkillName is a skill's label in a list. If it is cut, its second line shows how it differs from its peers.
export function SkillName({ of: skill, peers }: { of: string; peers: string[] }) {
  const labelOf = useSkillLabel()
  return (
    <Clamp end={distinctPartOf(labelOf(skill), peers.map(labelOf))}>
      <SkillLabel of={skill} />
    </Clamp>
  )
}

// fewNames is the number of names to which a long list is shortened.
const fewNames = 4

// isShortened reports whether listOf omits names. It never omits just one.
export function isShortened(all: unknown[]): boolean {
  return all.length > fewNames + 1
}

// shorten returns the first entries of a long list, and a text for the rest.
function shorten<T>(all: T[]): [shown: T[], rest: string] {
  return isShortened(all) ? [all.slice(0, fewNames), ` and ${count(all.length - fewNames)} more`] : [all, '']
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
      {shown.map((k, n) => [n > 0 && '; ', <SkillLabel key={k.name} of={k.name} />])}
      {rest}
    </>
  )
}

// NoModel explains why a screen shows progress only. `students` lists the affected students of a class.
export function NoModel({ why, students }: { why: string | undefined; students?: string[] }) {
  return (
    <p class="note wait">
      <strong>No model responded{students && ` for ${listOf(students)}`}.</strong> Progress does not need a
      model, but predictions do.{why && ` Reason: ${why}`}
    </p>
  )
}

interface FirstProps<T> {
  rows: T[]
  first: number
  noun: string // in the plural
  extended?: (rows: number) => void // is called with the new number of rows
  children: (shown: T[]) => ComponentChildren
}

// mostAtOnce limits the number of rows that one click adds, so that the browser does not stall.
const mostAtOnce = 200

// FirstRows shows the first rows of a list, and more on demand.
export function FirstRows<T>({ rows, first, noun, extended, children }: FirstProps<T>) {
  const [most, setMost] = useState(first)
  const left = rows.length - most
  const extend = () => {
    setMost(most + mostAtOnce)
    extended?.(most + mostAtOnce)
  }
  return (
    <>
      {children(rows.slice(0, most))}
      {left > 0 && (
        <p>
          <button type="button" onClick={extend}>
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
