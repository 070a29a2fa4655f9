// The short lists of the Class screen.

import type { ClassSkill, ClassStudent } from '../lib/class'
import { due, pauseOf, rightOf, tallyOf, withStatus } from '../lib/progress'
import { useSkillName } from '../lib/skill-names'
import { type Column, Table } from '../ui/table'
import { StudentLink } from './class-heatmap'
import { FirstRows, HelpReasons, listOf } from './student-parts'

interface StudentsProps {
  students: ClassStudent[]
  model: string
  at: string
}

function StudentList(props: StudentsProps & { title: string; reason: Column<ClassStudent> }) {
  const { title, students, model, at, reason } = props
  if (students.length === 0) return null
  const student = (s: ClassStudent) => <StudentLink id={s.student} model={model} at={at} />
  const columns = [{ head: 'Student', main: true, cell: student }, reason]
  return (
    <section class="reasons">
      <h2>{title}</h2>
      <FirstRows rows={students} first={8} noun="students">
        {(shown) => <Table caption={title} id={(s) => s.student} rows={shown} columns={columns} />}
      </FirstRows>
    </section>
  )
}

export function NeedsHelp(props: StudentsProps) {
  const reason = { head: 'Skill and reason', cell: (s: ClassStudent) => <HelpReasons of={s} /> }
  return <StudentList {...props} title="Needs help" reason={reason} />
}

// DueForReview lists the students who had learned skills that are now due for review.
export function DueForReview(props: StudentsProps) {
  const nameOf = useSkillName()
  const cell = (s: ClassStudent) => {
    const skills = withStatus(s.skills, due)
    const names = skills.map((k) => nameOf(k.name))
    const pause = pauseOf(Math.max(...skills.map((k) => k.lastUs ?? 0)))
    return `${listOf(names, '; ')}${pause && ` (${pause})`}`
  }
  return <StudentList {...props} title="Due for review" reason={{ head: 'Skills learned earlier', cell }} />
}

export function HardestSkills({ skills }: { skills: ClassSkill[] }) {
  const nameOf = useSkillName()
  return (
    <section>
      <h2>Hardest skills for the class</h2>
      <FirstRows rows={skills} first={5} noun="skills">
        {(shown) => (
          <Table
            caption="Hardest skills"
            id={(k) => k.name}
            rows={shown}
            columns={[
              { head: 'Skill', main: true, cell: (k) => nameOf(k.name) },
              { head: 'Students', cell: (k) => tallyOf(k.students) },
              { head: 'Correct answers', num: true, cell: rightOf },
            ]}
          />
        )}
      </FirstRows>
    </section>
  )
}
