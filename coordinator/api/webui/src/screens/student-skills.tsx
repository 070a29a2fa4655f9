import { plural } from '../lib/format'
import {
  due,
  learned,
  learning,
  needsLongRun,
  recencyOf,
  rightOf,
  type Skill,
  strugglesText,
  stuck,
} from '../lib/progress'
import { useSkillName } from '../lib/skill-names'
import type { Student } from '../lib/types'
import { State } from '../ui/state'
import { type Column, Table } from '../ui/table'
import { Chance, chanceMeans, FirstRows, guessMeans, longRunMeans, statusMeans } from './student-parts'

// learnedMeans explains the status "learned" by the model's rule.
export function learnedMeans(s: Pick<Student, 'mastery' | 'mastered_right'>): string {
  if (needsLongRun(s)) return longRunMeans
  if (!s.mastered_right) return statusMeans[learned]
  const target = Number((100 * s.mastered_right).toPrecision(4))
  return `${statusMeans[learned]} On average, such students get at least ${target} % of their next questions right.`
}

interface Props {
  student: Student // today's state
  today: Skill[]
  skills: Skill[] // on the date of the forecast, or else today
  helpWith: Skill[]
  day: string // the date of the forecast; empty for today
}

// Skills lists the status of each practised skill, with the answers that it is based on.
export function Skills({ student: s, today, skills, helpWith, day }: Props) {
  const nameOf = useSkillName()
  const todayOf = new Map(today.map((k) => [k.name, k]))
  const name = (k: Skill) => (
    <>
      {nameOf(k.name)}
      <small>{recencyOf(k)}</small>
    </>
  )
  const status = (k: Skill) =>
    k.status === learning && helpWith.includes(k) ? (
      <State of={stuck} text={strugglesText} />
    ) : (
      <State of={k.status} />
    )
  const columns: Column<Skill>[] = [
    { head: 'Skill', main: true, cell: name },
    { head: day ? `Status on ${day}` : 'Status', cell: status },
    { head: 'Correct answers', num: true, cell: (k) => <strong>{rightOf(k)}</strong> },
    { head: 'Chance now', num: true, cell: (k) => <Chance of={todayOf.get(k.name)} /> },
  ]
  if (day) columns.push({ head: `Chance on ${day}`, num: true, cell: (k) => <Chance of={k} /> })
  const unpractised = Object.keys(s.p ?? {}).filter((skill) => !todayOf.has(skill)).length
  const terms = {
    [stuck]: statusMeans[stuck],
    [due]: !s.progress?.timeless && statusMeans[due],
    [learning]: statusMeans[learning],
    [learned]: learnedMeans(s),
    chance: chanceMeans,
    uncertain: skills.some((k) => k.isUncertain) && guessMeans,
  }
  return (
    <section>
      <h2>Skills, most urgent first</h2>
      <FirstRows rows={skills} first={8} noun="skills">
        {(shown) => <Table caption="Skills" cards id={(k) => k.name} rows={shown} columns={columns} />}
      </FirstRows>
      {unpractised > 0 && <p class="dim">{plural(unpractised, 'more skill')} not practised yet.</p>}
      <div class="terms">
        {Object.entries(terms).map(
          ([term, means]) =>
            means && (
              <p key={term}>
                <strong>{term}</strong> {means}
              </p>
            ),
        )}
      </div>
    </section>
  )
}
