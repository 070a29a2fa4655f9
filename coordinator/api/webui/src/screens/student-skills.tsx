import { isGuess } from '../lib/class'
import { count, percent, plural } from '../lib/format'
import { sortRows } from '../lib/sort'
import type { Student } from '../lib/types'
import { type Column, Table } from '../ui/table'
import { Chance, chanceMeans, FirstRows, guessMeans, masteryMeans, Share } from './student-parts'

const lapsed = 'expired after a break'
const noPromise = 'the data support no promise'
const weekMs = 7 * 86_400_000

export interface Skill {
  name: string
  mastery: number | undefined
  mastered: string | undefined
  p: number | undefined
  lastUs: number | undefined // time of the last answer
  answers: number // in the history that was read
  right: number // of these
  moved: number // by how much the last answer that moved the mastery did
}

// skillsOf joins what is known of each skill that a student has practised, the weakest first.
export function skillsOf(s: Student): Skill[] {
  const mastery = new Map(Object.entries(s.mastery ?? {}))
  const chances = new Map(Object.entries(s.p ?? {}))
  const names = s.mastery ? mastery.keys() : new Set(s.history.map((h) => h.skill))
  const skills = [...names].map((name) => {
    const m = mastery.get(name)
    const answers = s.history.filter((h) => h.skill === name)
    return {
      name,
      mastery: m?.p,
      mastered: m?.lapsed ? lapsed : m?.mastered,
      p: chances.get(name),
      lastUs: answers[0]?.time_us,
      answers: answers.length,
      right: answers.filter((h) => h.correct).length,
      moved: m?.moved?.at(-1)?.by ?? 0,
    }
  })
  return sortRows(skills, (k) => k.mastery ?? k.p, false)
}

// evidenceOf says what a skill's figures rest on.
export function evidenceOf(s: Skill, nowMs = Date.now()): string {
  const weeks = s.lastUs ? Math.round((nowMs - s.lastUs / 1_000) / weekMs) : 0
  const points = Math.round(100 * Math.abs(s.moved))
  const last = `mastery last ${s.moved > 0 ? 'rose' : 'fell'} by ${plural(points, 'point')}`
  const right = `${count(s.right)} of ${count(s.answers)} correct`
  return [s.answers > 0 && right, points > 0 && last, weeks >= 2 && `last practised ${weeks} weeks ago`]
    .filter(Boolean)
    .join(' · ')
}

// promiseOf says what it means that a skill is mastered.
export function promiseOf(right: number): string {
  return `Students marked “yes” answer at least ${Number((100 * right).toPrecision(4))} % of their next questions on the skill correctly.`
}

// verdictsMean explains the verdicts in the column "Mastered".
export function verdictsMean(right: number, skills: Skill[]): string {
  const has = (verdict: string) => skills.some((k) => k.mastered === verdict)
  return [
    promiseOf(right),
    has(lapsed) && 'A “yes” expires after a break. Correct answers can restore it.',
    has(noPromise) &&
      '“No promise” means that the training data cannot support this target. It says nothing about the student.',
  ]
    .filter(Boolean)
    .join(' ')
}

export function Skills({ student: s, skills }: { student: Student; skills: Skill[] }) {
  const undecidable = skills.length > 0 && skills.every((k) => k.mastered === noPromise)
  const explained: (Column<Skill> & { means: string | undefined })[] = [
    { head: 'Mastery', means: s.mastery && masteryMeans, cell: (k) => <Share of={k.mastery} /> },
    { head: 'Chance', means: chanceMeans, cell: (k) => <Chance of={k.p} guess={isGuess(s, k.name)} /> },
    {
      head: 'Mastered',
      means: s.mastered_right && !undecidable ? verdictsMean(s.mastered_right, skills) : '',
      cell: (k) => k.mastered ?? '–',
    },
  ]
  const columns = explained.filter((c) => c.means)
  const unmet = Object.keys(s.p ?? {}).length - skills.filter((k) => k.p !== undefined).length
  const name = (k: Skill) => (
    <>
      {k.name}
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
        {undecidable && (
          <p>
            <strong>Mastered is not shown</strong> The training data cannot support a target of{' '}
            {percent(s.mastered_right)} correct answers. This says nothing about the student.
          </p>
        )}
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
            cards={columns.length > 2}
            columns={[{ head: 'Skill', main: true, cell: name }, ...columns]}
          />
        )}
      </FirstRows>
      {unmet > 0 && <p class="dim">{plural(unmet, 'more skill')} not practised yet.</p>}
    </section>
  )
}
