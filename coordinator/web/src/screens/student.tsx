import { useState } from 'preact/hooks'
import { path } from '../lib/api'
import { attemptCommand } from '../lib/command'
import { decimal, moment, percent, plural } from '../lib/format'
import { useLive } from '../lib/live'
import { link, type Route } from '../lib/route'
import type { Student } from '../lib/types'
import { Curve } from '../ui/curve'
import { Hint, Loaded } from '../ui/hint'
import { State } from '../ui/state'
import { Table } from '../ui/table'
import { Skills } from './student-skills'

// StudentScreen shows one student, whom a person finds by typing the id: lists have masked ids alone.
export function StudentScreen({ route }: { route: Route }) {
  const id = route.parts[1]
  const [typed, setTyped] = useState(id ?? '')
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    location.hash = link(['students', typed.trim()])
  }
  return (
    <>
      <h1>Student</h1>
      <form class="filter" onSubmit={submit}>
        <label>
          Student's id
          <input required value={typed} onInput={(e) => setTyped(e.currentTarget.value)} autocomplete="off" />
        </label>
        <button type="submit">Show</button>
      </form>
      {id ? (
        <One id={id} />
      ) : (
        <Hint title="Type the id that your application sends" command={attemptCommand('ada')}>
          Everybody whose answers were sent can be looked up. Each look is recorded in the audit trail.
        </Hint>
      )}
    </>
  )
}

// A look at a student is recorded, so the page looks again only when asked to.
function One({ id }: { id: string }) {
  const student = useLive<Student>(path('students', id), '')
  return (
    <Loaded live={student}>
      {(s) =>
        s.answers === 0 ? (
          <Hint title={`Nobody called ${id} has answered yet`} command={attemptCommand(id)} />
        ) : (
          <Known student={s} />
        )
      }
    </Loaded>
  )
}

function Known({ student: s }: { student: Student }) {
  return (
    <>
      <p class="figures">
        <span>
          <strong>{s.answers}</strong> {s.answers === 1 ? 'answer' : 'answers'}
        </span>
        {s.next && (
          <span>
            <strong>{s.next.skill}</strong> is the skill to practise next: a right answer has a chance of{' '}
            {percent(s.next.p)}
          </span>
        )}
      </p>
      {s.model ? (
        <p class="dim">
          As{' '}
          <a href={link(['models', s.model.name, s.model.version])}>{`${s.model.name}@${s.model.version}`}</a>{' '}
          sees it.
        </p>
      ) : (
        <p class="note">{s.why || 'No model answers now, so there is no estimate.'}</p>
      )}
      <Skills student={s} />
      <OverTime student={s} />
      <Answers student={s} />
    </>
  )
}

// OverTime draws the mastery of the skills of the last answers.
function OverTime({ student: s }: { student: Student }) {
  const old = s.history.toReversed()
  const skills = [...new Set(old.filter((h) => h.mastery !== undefined).map((h) => h.skill))].slice(-5)
  if (skills.length === 0 || old.length < 2) return null
  return (
    <section>
      <h2>Over time</h2>
      <Curve
        title="Mastery after each answer"
        x={old.map((h) => h.at + 1)}
        xLabel="Answer"
        steps
        shares
        spans
        lines={skills.map((skill) => ({
          label: skill,
          points: old.map((h) => (h.skill === skill ? (h.mastery ?? null) : null)),
        }))}
      />
    </section>
  )
}

function Answers({ student: s }: { student: Student }) {
  return (
    <section>
      <h2>Last {plural(s.history.length, 'answer')}</h2>
      <Table
        caption="Answers, newest first"
        id={(h) => h.at}
        rows={s.history}
        columns={[
          {
            head: 'Answer',
            cell: (h) => <State of={h.correct ? 'done' : 'failed'} text={h.correct ? 'right' : 'wrong'} />,
          },
          {
            head: 'Skill',
            main: true,
            cell: (h) => (
              <>
                {h.skill}
                <small>{h.item}</small>
              </>
            ),
          },
          { head: 'Expected', num: true, cell: (h) => percent(h.p) },
          { head: 'Mastery after', num: true, cell: (h) => decimal(h.mastery, 2) },
          { head: 'When', num: true, wide: true, cell: (h) => (h.time_us ? moment(h.time_us / 1_000) : '–') },
        ]}
      />
    </section>
  )
}
