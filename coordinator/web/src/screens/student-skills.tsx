import { isGuess } from '../lib/class'
import { count, plural } from '../lib/format'
import { sortRows } from '../lib/sort'
import type { Student } from '../lib/types'
import { type Column, Table } from '../ui/table'
import { Chance, chanceMeans, FirstRows, guessMeans, masteryMeans, Share } from './student-parts'

export interface Skill {
  name: string
  mastery: number | undefined
  mastered: string | undefined
  p: number | undefined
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
      mastered: m?.mastered,
      p: chances.get(name),
      answers: answers.length,
      right: answers.filter((h) => h.correct).length,
      moved: m?.moved?.at(-1)?.by ?? 0,
    }
  })
  return sortRows(skills, (k) => k.mastery ?? k.p, false)
}

// evidenceOf says what a skill's figures rest on.
export function evidenceOf(s: Skill): string {
  const points = Math.round(100 * Math.abs(s.moved))
  const last = `mastery last ${s.moved > 0 ? 'rose' : 'fell'} by ${plural(points, 'point')}`
  const right = `${count(s.right)} of ${count(s.answers)} right`
  return [s.answers > 0 && right, points > 0 && last].filter(Boolean).join(' · ')
}

// promiseOf says what it means that a skill is mastered.
export function promiseOf(right: number): string {
  return `Students with a yes get ${Number((100 * right).toPrecision(4))} of 100 next answers right, or more.`
}

export function Skills({ student: s, skills }: { student: Student; skills: Skill[] }) {
  const explained: (Column<Skill> & { means: string | undefined })[] = [
    { head: 'Mastery', means: s.mastery && masteryMeans, cell: (k) => <Share of={k.mastery} /> },
    { head: 'Chance', means: chanceMeans, cell: (k) => <Chance of={k.p} guess={isGuess(s, k.name)} /> },
    {
      head: 'Mastered',
      means: s.mastered_right ? promiseOf(s.mastered_right) : '',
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
      <h2>Skills, the weakest first</h2>
      <div class="terms">
        {columns.map((c) => (
          <p key={c.head}>
            <strong>{c.head}</strong> {c.means}
          </p>
        ))}
        {skills.some((k) => isGuess(s, k.name)) && (
          <p>
            <strong>Only a guess</strong> {guessMeans}
          </p>
        )}
      </div>
      <FirstRows rows={skills} first={8} noun="skills">
        {(shown) => (
          <Table
            caption="Skills, the weakest first"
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
