// The short lists of the Class screen.

import type { ComponentChildren } from 'preact'
import type { ClassGrid, ClassSkill } from '../lib/class-grid'
import { count, plural } from '../lib/format'
import { due, type Progress, rightOf, withState } from '../lib/progress'
import { Clamp } from '../ui/clamp'
import { type Column, Table } from '../ui/table'
import { FirstRows, listOf, SkillList, SkillName } from './student-parts'

// LinkTo returns a link to a student's screen.
export type LinkTo = (student: string) => ComponentChildren

type ShortId = (student: string) => string

// StudentList names the first students of a group.
function StudentList({ label, ids, shortId }: { label: string; ids: string[]; shortId: ShortId }) {
  return <Clamp whole={`${label}: ${listOf(ids)}`}>{`${label}: ${listOf(ids.map(shortId))}`}</Clamp>
}

interface HelpProps {
  grid: ClassGrid
  isPast: boolean
  linkTo: LinkTo
  shortId: ShortId
}

// HelpToday has one line for each student who needs help.
export function HelpToday({ grid, isPast, linkTo, shortId }: HelpProps) {
  const needy = grid.students.filter((s) => s.helpWith.length > 0)
  const beginners = grid.students.filter((s) => s.isTooEarly).map((s) => s.student)
  const total = plural(grid.students.length + grid.absent.length, 'student')
  const columns: Column<Progress>[] = [
    { head: 'Student', main: true, cell: (s) => linkTo(s.student) },
    { head: 'Help with', cell: (s) => <MainTrouble of={s} peers={grid.skills.map((k) => k.name)} /> },
    { head: 'Lately, on all skills', num: true, wide: true, cell: (s) => `${rightOf(s.latest)} correct` },
  ]
  return (
    <section class={needy.length > 0 ? 'takeaway reasons help' : 'takeaway'}>
      <h2>
        <strong>{needy.length > 0 ? `${count(needy.length)} of ${total}` : 'No individual student'}</strong>{' '}
        {isPast ? 'needed help in this period' : `${needy.length > 1 ? 'need' : 'needs'} help today`}
      </h2>
      {needy.length > 0 && (
        <FirstRows rows={needy} first={10} noun="students">
          {(shown) => <Table caption="Needs help" id={(s) => s.student} rows={shown} columns={columns} />}
        </FirstRows>
      )}
      {beginners.length > 0 && (
        <small class="dim">
          <StudentList label="Too few answers to say" ids={beginners} shortId={shortId} />
        </small>
      )}
    </section>
  )
}

function MainTrouble({ of: { helpWith }, peers }: { of: Progress; peers: string[] }) {
  const [first, ...others] = helpWith
  if (!first) return null
  return (
    <div class="trouble">
      <strong>
        <SkillName of={first.name} peers={peers} />
      </strong>{' '}
      <span class="dim">
        ({rightOf(first.period)} correct){others.length > 0 && ` and ${count(others.length)} more`}
      </span>
    </div>
  )
}

function describeGroup(k: ClassSkill, shortId: ShortId): ComponentChildren {
  const ofAll = `of the ${count(k.students)} who practised it`
  if (k.isClassProblem) return `Most of the class is stuck: ${count(k.stuck)} ${ofAll}`
  return (
    <StudentList
      label={`Hard for ${count(k.struggling.length)} ${ofAll}`}
      ids={k.struggling}
      shortId={shortId}
    />
  )
}

// TeachAgain lists the skills on which a group of students struggles.
export function TeachAgain({ skills, shortId }: { skills: ClassSkill[]; shortId: ShortId }) {
  const entry = (k: ClassSkill) => (
    <li key={k.name} class="trouble">
      <strong>
        <SkillName of={k.name} peers={skills.map((each) => each.name)} />
      </strong>{' '}
      <span class="dim">({rightOf(k.period)} answers correct)</span>
      <p>{describeGroup(k, shortId)}</p>
    </li>
  )
  return (
    <section class={skills.length > 0 ? 'takeaway help' : 'takeaway'}>
      <h2>
        <strong>Teach again:</strong> {skills.length > 0 ? plural(skills.length, 'skill') : 'nothing'}
      </h2>
      {skills.length > 0 ? (
        <FirstRows rows={skills} first={3} noun="skills">
          {(shown) => (
            <ul class="help-reasons" aria-label="Teach again">
              {shown.map(entry)}
            </ul>
          )}
        </FirstRows>
      ) : (
        <p class="dim">No large group struggles with the same skill.</p>
      )}
    </section>
  )
}

// DueForReview covers all periods, because a skill usually becomes due while it is not practised.
export function DueForReview({ students, linkTo }: { students: Progress[]; linkTo: LinkTo }) {
  const rows = students.filter((s) => withState(s.skills, due).length > 0)
  if (rows.length === 0) return null
  const columns: Column<Progress>[] = [
    { head: 'Student', main: true, cell: (s) => linkTo(s.student) },
    {
      head: 'Skills',
      cell: (s) => (
        <Clamp>
          <SkillList of={withState(s.skills, due)} />
        </Clamp>
      ),
    },
  ]
  return (
    <section class="reasons">
      <h2>Due for review, including earlier work</h2>
      <FirstRows rows={rows} first={5} noun="students">
        {(shown) => <Table caption="Due for review" id={(s) => s.student} rows={shown} columns={columns} />}
      </FirstRows>
    </section>
  )
}
