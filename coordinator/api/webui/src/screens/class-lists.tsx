// The short lists of the Class screen.

import type { ClassSkill, ClassStudent } from '../lib/class'
import { due, pauseOf, rightOf, tallyOf, withStatus } from '../lib/progress'
import { SkillName } from '../lib/skill-names'
import { type Column, Table } from '../ui/table'
import { StudentLink } from './class-heatmap'
import { FirstRows, HelpReasons, NextSkill, SkillList } from './student-parts'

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

// DueForReview lists the students who may have forgotten skills that are done.
export function DueForReview(props: StudentsProps) {
  const cell = (s: ClassStudent) => {
    const skills = withStatus(s.skills, due)
    const pause = pauseOf(Math.max(...skills.map((k) => k.lastUs ?? 0)))
    return (
      <>
        <SkillList of={skills} />
        {pause && ` (${pause})`}
      </>
    )
  }
  return (
    <StudentList {...props} title="Due for review" reason={{ head: 'Skills, most urgent first', cell }} />
  )
}

export function SuggestedNext(props: StudentsProps) {
  const cell = (s: ClassStudent) => s.next && <NextSkill of={s.next} />
  return <StudentList {...props} title="Suggested next" reason={{ head: 'Skill and purpose', cell }} />
}

export function HardestSkills({ skills }: { skills: ClassSkill[] }) {
  return (
    <section>
      <h2>Hardest skills for the class</h2>
      <FirstRows rows={skills} first={5} noun="skills">
        {(shown) => (
          <Table
            caption="Hardest skills"
            cards
            id={(k) => k.name}
            rows={shown}
            columns={[
              { head: 'Skill', main: true, cell: (k) => <SkillName of={k.name} /> },
              { head: 'Students', cell: (k) => tallyOf(k.students) },
              { head: 'Correct answers', num: true, cell: rightOf },
            ]}
          />
        )}
      </FirstRows>
    </section>
  )
}
