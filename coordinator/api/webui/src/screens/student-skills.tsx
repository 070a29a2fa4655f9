import { plural } from '../lib/format'
import { detailsOf, knownOf, needsLongRun, rightOf, type Skill } from '../lib/progress'
import { SkillName } from '../lib/skill-names'
import type { Student } from '../lib/types'
import { State } from '../ui/state'
import { type Column, Table } from '../ui/table'
import { Chance, chanceMeans, FirstRows, guessMeans, longRunMeans } from './student-parts'

const knownMeans =
  'The probability that the student knows the skill, judging by first tries. It falls during a break.'
const learnedMeans = 'The model confirms that a done skill is learned.'

// explainLearned explains the confirmation "learned" by the model's rule.
export function explainLearned(s: Pick<Student, 'mastery' | 'mastered_right'>): string {
  if (needsLongRun(s)) return `${learnedMeans} ${longRunMeans}`
  if (!s.mastered_right) return learnedMeans
  const target = Number((100 * s.mastered_right).toPrecision(4))
  return `${learnedMeans} On average, such students get at least ${target} % of their next questions right.`
}

interface Props {
  student: Student // today's state
  today: Skill[]
  skills: Skill[] // on the date of the forecast, or else today
  day: string // the date of the forecast; empty for today
}

// Skills lists the progress on each practised skill, with the answers that it is based on.
export function Skills({ student: s, today, skills, day }: Props) {
  const todayOf = new Map(today.map((k) => [k.name, k]))
  const name = (k: Skill) => (
    <>
      <SkillName of={k.name} />
      <small>{detailsOf(k)}</small>
    </>
  )
  const onDay = day && ` on ${day}`
  const columns: Column<Skill>[] = [
    { head: 'Skill', main: true, cell: name },
    { head: `Progress${onDay}`, cell: (k) => <State of={k.status} /> },
    { head: `Known${onDay}`, num: true, cell: (k) => <strong>{knownOf(k)}</strong> },
    { head: 'Correct answers', num: true, cell: rightOf },
  ]
  if (s.model) {
    columns.push({ head: 'Chance now', num: true, cell: (k) => <Chance of={todayOf.get(k.name)} /> })
    if (day && !s.progress?.timeless)
      columns.push({ head: `Chance${onDay}`, num: true, cell: (k) => <Chance of={k} /> })
  }
  // The history adds the combined names under which a model predicts answers with several skills.
  const practised = new Set([...todayOf.keys(), ...s.history.map((h) => h.skill)])
  const unpractised = Object.keys(s.p ?? {}).filter((skill) => !practised.has(skill)).length
  const terms = {
    known: knownMeans,
    done: 'Known has reached 95 %, so the student can move on. Only wrong answers undo this.',
    stuck: 'At least half of the last 10 first tries are wrong, and they show no progress.',
    'due for review': 'The skill is done, but the student may have forgotten it during a break.',
    learned: s.model && explainLearned(s),
    chance: s.model && chanceMeans,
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
