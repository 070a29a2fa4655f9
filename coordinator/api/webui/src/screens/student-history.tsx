import { useMemo, useState } from 'preact/hooks'
import { moment, percent, plural } from '../lib/format'
import { sortRows } from '../lib/sort'
import type { Student } from '../lib/types'
import { Detail } from '../ui/clamp'
import { State } from '../ui/state'
import { Table } from '../ui/table'
import { calendarDay, FirstRows, SkillLabel, SkillName, useSkillLabel } from './student-parts'

type Answer = Student['history'][number]

function skillsOf(h: Answer): string[] {
  return h.skills ?? [h.skill]
}

// firstDateMs is the start of 1990. An earlier time only gives the order of the answers.
const firstDateMs = Date.UTC(1990, 0)

// timeOf returns the time of an answer in milliseconds, or 0 if it has none.
function timeOf(h: Answer): number {
  const ms = h.time_us / 1_000
  return ms >= firstDateMs ? ms : 0
}

// History lists a student's answers, optionally filtered by skill.
export function History({ student: s }: { student: Student }) {
  const [chosen, setChosen] = useState('')
  const nameOf = useSkillLabel()
  const answers = useMemo(() => s.history.filter((h) => !chosen || skillsOf(h).includes(chosen)), [s, chosen])
  const practised = new Set([...Object.keys(s.progress?.skills ?? {}), ...s.history.flatMap(skillsOf)])
  const times = answers.toReversed().map(timeOf).filter(Boolean)
  const days = new Set([...times.slice(0, 1), ...times.slice(-1)].map(calendarDay))
  return (
    <section>
      <div class="title">
        <h2>Answer history</h2>
        <label class="actions inline">
          Skill
          <select value={chosen} onChange={(e) => setChosen(e.currentTarget.value)}>
            <option value="">All skills</option>
            {sortRows([...practised], nameOf, false).map((skill) => (
              <option key={skill} value={skill}>
                {nameOf(skill)}
              </option>
            ))}
          </select>
        </label>
      </div>
      <p class="dim">
        {s.older ? 'Most recent' : 'Full history:'} {plural(answers.length, 'answer')}
        {chosen && (
          <>
            {' '}
            on <SkillLabel of={chosen} />
          </>
        )}
        {days.size > 0 && `, ${[...days].join(' to ')}`}
      </p>
      <FirstRows key={chosen} rows={answers} first={8} noun="answers">
        {(shown) => <Answers answers={shown} />}
      </FirstRows>
    </section>
  )
}

function Answers({ answers }: { answers: Answer[] }) {
  const peers = [...new Set(answers.flatMap(skillsOf))]
  const chance = { head: 'Predicted chance', num: true, cell: (h: Answer) => percent(h.p) }
  const time = { head: 'Time', num: true, wide: true, cell: (h: Answer) => moment(timeOf(h)) }
  return (
    <Table
      caption="Answers, newest first"
      id={(h) => h.at}
      rows={answers}
      columns={[
        {
          head: 'Answer',
          cell: (h) => (
            <>
              <State of={h.correct ? 'done' : 'failed'} text={h.correct ? 'correct' : 'incorrect'} />
              {h.retry && (
                <>
                  {' '}
                  <State of="retry" />
                </>
              )}
            </>
          ),
        },
        {
          head: 'Skill',
          main: true,
          cell: (h) => (
            <>
              {skillsOf(h).map((skill) => (
                <div key={skill} class="tagged name-line">
                  <SkillName of={skill} peers={peers} />
                </div>
              ))}
              <Detail>{h.item}</Detail>
            </>
          ),
        },
        ...(answers.some((h) => h.p !== undefined) ? [chance] : []),
        ...(answers.some(timeOf) ? [time] : []),
      ]}
    />
  )
}
