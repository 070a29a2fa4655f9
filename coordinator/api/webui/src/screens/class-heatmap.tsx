import { useState } from 'preact/hooks'
import type { ClassGrid, ClassStudent } from '../lib/class'
import { percent } from '../lib/format'
import { byUrgency, knownOf, rightOf, statuses, struggling } from '../lib/progress'
import { link } from '../lib/route'
import { SkillName, useSkillName } from '../lib/skill-names'
import { Scroll } from '../ui/scroll'
import { look } from '../ui/state'
import { chanceMeans, FirstRows, guessMeans, longRunMeans } from './student-parts'

// StudentLink links to a student, keeping the model and the date of the Class screen.
export function StudentLink({ id, model, at }: { id: string; model: string; at: string }) {
  return <a href={link(['students', id], { ...(model && { model }), ...(at && { at }) })}>{id}</a>
}

// cell is a plain function rather than a component for speed, because a class has thousands of cells.
function cell(student: ClassStudent, skill: string, withChance: boolean) {
  const k = student.bySkill.get(skill)
  if (!k) return <td />
  const [tone, sign] = look(k.status)
  return (
    <td class={tone} title={`${k.status}: known ${knownOf(k)}, ${rightOf(k)} correct`}>
      <span role="img" aria-label={k.status}>
        {sign}
      </span>{' '}
      {knownOf(k)}
      {withChance && <small class={k.isUncertain ? 'unsure' : undefined}>{percent(k.p)}</small>}
    </td>
  )
}

// sortBySkill puts the students with the most urgent status in a skill first.
function sortBySkill(students: ClassStudent[], skill: string): ClassStudent[] {
  return students.toSorted((a, b) => {
    const first = a.bySkill.get(skill)
    const second = b.bySkill.get(skill)
    return first && second ? byUrgency(first, second) : Number(!first) - Number(!second)
  })
}

const shortName = 6 // number of characters that fit above the narrowest column
const fewSkills = 10 // number of skills that fit on a desktop screen without rotated names
const fewStudents = 30 // up to this many rows need no sticky header

// Heatmap shows a grid of students by skills, both most urgent first. Clicking a skill sorts the students by it.
export function Heatmap({ grid, model, at }: { grid: ClassGrid; model: string; at: string }) {
  const [by, setBy] = useState<string>()
  const [withChance, setWithChance] = useState(false)
  const { skills } = grid
  const nameOf = useSkillName()
  const students = by ? sortBySkill(grid.students, by) : grid.students
  const turned = skills.some((s) => nameOf(s.name).length > shortName)
  const few = skills.length <= fewSkills
  const hasChances = grid.students.some((s) => s.skills.some((k) => k.p !== undefined))
  const hasUncertain = grid.students.some((s) => s.skills.some((k) => k.isUncertain))
  const head = (skill: string) => (
    <th scope="col" aria-sort={skill === by ? 'ascending' : undefined}>
      <button type="button" class="sort" onClick={() => setBy(skill === by ? undefined : skill)}>
        <SkillName of={skill} />
      </button>
    </th>
  )
  return (
    <section>
      <div class="title">
        <h2>Progress by student and skill</h2>
        {hasChances && (
          <label class="actions check">
            <input type="checkbox" checked={withChance} onChange={() => setWithChance(!withChance)} />
            Show chances
          </label>
        )}
      </div>
      <p class="dim">
        The percentage is the probability that the student knows the skill. A skill is done once it reaches 95
        %, and stays done when a break lowers the percentage. Select a skill to sort by it.
        {hasChances && ' Two ticks mean that the model confirms the skill as learned.'}
        {grid.needsLongRun && ` ${longRunMeans}`}
        {withChance && ` The second percentage is the chance. ${chanceMeans}`}
        {withChance && hasUncertain && ` A question mark means uncertain. ${guessMeans}`}
      </p>
      <p class="levels">
        {statuses
          .filter((status) => status !== struggling || grid.students.some((s) => s.struggle))
          .map((status) => (
            <span key={status} class={look(status)[0]}>
              {look(status)[1]} {status}
            </span>
          ))}
        <span>empty: not practised</span>
        {by && <strong>Sorted by {nameOf(by)}</strong>}
      </p>
      <FirstRows rows={students} first={40} noun="students">
        {(shown) => (
          <Scroll label="Students by skill" tall={shown.length > fewStudents}>
            <table class={`heatmap${turned ? ' turned' : ''}${few ? ' few' : ''}`}>
              <caption class="unseen">Students by skill</caption>
              <thead>
                <tr>
                  <th scope="col">Student</th>
                  {skills.map((s) => head(s.name))}
                </tr>
              </thead>
              <tbody>
                {shown.map((s) => (
                  <tr key={s.student}>
                    <th scope="row" title={s.student}>
                      <StudentLink id={s.student} model={model} at={at} />
                    </th>
                    {skills.map((skill) => cell(s, skill.name, withChance))}
                  </tr>
                ))}
              </tbody>
            </table>
          </Scroll>
        )}
      </FirstRows>
    </section>
  )
}
