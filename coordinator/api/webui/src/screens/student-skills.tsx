import { due, isGuess, learned, learning } from '../lib/class'
import { count, plural } from '../lib/format'
import { useSkillName } from '../lib/skill-names'
import { sortRows } from '../lib/sort'
import type { Student } from '../lib/types'
import { State } from '../ui/state'
import { type Column, Table } from '../ui/table'
import { Chance, chanceMeans, FirstRows, guessMeans } from './student-parts'

const dayMs = 86_400_000

export interface Skill {
  name: string
  status: string | undefined
  p: number | undefined
  lastUs: number | undefined // time of the last answer
  answers: number
  right: number
  run: number // latest streak: negative for wrong answers, 0 if all answers have the same outcome
}

// skillsOf combines the status, chance and history of each skill that a student has practised. The lowest
// chance comes first.
export function skillsOf(s: Student): Skill[] {
  const mastery = new Map(Object.entries(s.mastery ?? {}))
  const chances = new Map(Object.entries(s.p ?? {}))
  const names = s.mastery ? mastery.keys() : new Set(s.history.map((h) => h.skill))
  const skills = [...names].map((name) => {
    const m = mastery.get(name)
    const answers = s.history.filter((h) => h.skill === name)
    const other = answers.findIndex((h) => h.correct !== answers[0]?.correct)
    return {
      name,
      status: m?.status,
      p: chances.get(name),
      lastUs: answers[0]?.time_us,
      answers: m?.answers ?? answers.length,
      right: m?.answers ? (m.correct ?? 0) : answers.filter((h) => h.correct).length,
      run: other < 0 ? 0 : answers[0]?.correct ? other : -other,
    }
  })
  return sortRows(skills, (k) => k.p, false)
}

// evidenceOf summarizes the answers that a skill's estimate is based on.
export function evidenceOf(s: Skill, nowMs = Date.now()): string {
  const days = s.lastUs ? Math.floor((nowMs - s.lastUs / 1_000) / dayMs) : 0
  const pause = days < 14 ? plural(days, 'day') : plural(Math.round(days / 7), 'week')
  return [
    s.answers > 0 && `${count(s.right)} of ${count(s.answers)} correct`,
    Math.abs(s.run) >= 2 && `the last ${count(Math.abs(s.run))} ${s.run > 0 ? 'correct' : 'wrong'}`,
    days >= 2 && `last practised ${pause} ago`,
  ]
    .filter(Boolean)
    .join(' · ')
}

// statusMeans explains the statuses. promised is the model's target, if it was checked on the training data.
// unmetTarget is true if no threshold fits the model's target.
export function statusMeans(promised: number | undefined, unmetTarget = false): string {
  return [
    unmetTarget
      ? `A skill is “${learned}” only after a long run of correct answers, because the training data does not support the target accuracy.`
      : `A skill is “${learned}” when the student's recent answers on different questions confirm a high chance, or after a long run of correct answers.`,
    promised &&
      `On average, such students answer at least ${Number((100 * promised).toPrecision(4))} % of their next questions on the skill correctly.`,
    `After a break, it becomes “${due}”. All other skills are “${learning}”.`,
  ]
    .filter(Boolean)
    .join(' ')
}

export function Skills({ student: s, skills }: { student: Student; skills: Skill[] }) {
  const nameOf = useSkillName()
  const promises = Object.values(s.mastery ?? {}).some((m) => m.mastered !== 'the data support no promise')
  const columns: (Column<Skill> & { means: string })[] = [
    { head: 'Chance', means: chanceMeans, cell: (k) => <Chance of={k.p} guess={isGuess(s, k.name)} /> },
  ]
  if (skills.some((k) => k.status)) {
    const means = statusMeans(promises ? s.mastered_right : undefined, !promises)
    columns.push({ head: 'Status', means, cell: (k) => <State of={k.status ?? learning} /> })
  }
  const unmet = Object.keys(s.p ?? {}).length - skills.filter((k) => k.p !== undefined).length
  const name = (k: Skill) => (
    <>
      {nameOf(k.name)}
      <small>{evidenceOf(k)}</small>
    </>
  )
  return (
    <section>
      <h2>Skills, weakest first</h2>
      <div class="terms">
        {columns.map((c) => (
          <p key={c.head}>
            <strong>{c.head}</strong> {c.means}
          </p>
        ))}
        {skills.some((k) => isGuess(s, k.name)) && (
          <p>
            <strong>Uncertain</strong> {guessMeans}
          </p>
        )}
      </div>
      <FirstRows rows={skills} first={8} noun="skills">
        {(shown) => (
          <Table
            caption="Skills, weakest first"
            id={(k) => k.name}
            rows={shown}
            columns={[{ head: 'Skill', main: true, cell: name }, ...columns]}
          />
        )}
      </FirstRows>
      {unmet > 0 && <p class="dim">{plural(unmet, 'more skill')} not practised yet.</p>}
    </section>
  )
}
