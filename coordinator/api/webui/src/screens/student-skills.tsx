import { count } from '../lib/format'
import { type Progress, rightOf, type Skill, states, stuck, withState } from '../lib/progress'
import { State } from '../ui/state'
import { type Column, Table } from '../ui/table'
import { calendarDay, FirstRows, SkillName } from './student-parts'

const state: Column<Skill> = {
  head: 'Progress',
  cell: (k) => <State of={k.state} text={k.isDone && k.state === stuck ? 'done, now stuck' : k.state} />,
}
const inPeriod: Column<Skill> = { head: 'Correct in this period', num: true, cell: (k) => rightOf(k.period) }
const overall: Column<Skill> = {
  head: 'Correct overall',
  num: true,
  cell: (k) => rightOf(k.total),
}
const retries: Column<Skill> = {
  head: 'Retries overall',
  num: true,
  wide: true,
  cell: (k) => count(k.retries),
}
const lastDay: Column<Skill> = {
  head: 'Last practised',
  num: true,
  wide: true,
  cell: (k) => (k.lastUs ? calendarDay(k.lastUs / 1_000) : '–'),
}

// CurrentWork lists the skills of the period, beginning with those that need help.
export function CurrentWork({ progress, period }: { progress: Progress; period: string }) {
  const skills = [...new Set([...progress.helpWith, ...progress.current])]
  return <Skills title={`Current work: ${period}`} skills={skills} counts={[inPeriod, overall]} />
}

export function EarlierWork({ progress }: { progress: Progress }) {
  return (
    <Skills
      title="Earlier work"
      skills={progress.skills.filter((k) => k.period.answers === 0)}
      counts={[overall]}
    />
  )
}

function Skills({ title, skills, counts }: { title: string; skills: Skill[]; counts: Column<Skill>[] }) {
  if (skills.length === 0) return null
  const peers = skills.map((k) => k.name)
  const name: Column<Skill> = {
    head: 'Skill',
    main: true,
    cell: (k) => <SkillName of={k.name} peers={peers} />,
  }
  const columns = [name, state, ...counts]
  if (skills.some((k) => k.retries > 0)) columns.push(retries)
  if (skills.some((k) => k.lastUs)) columns.push(lastDay)
  const byState = states.flatMap((s) => {
    const n = withState(skills, s).length
    return n > 0 ? `${count(n)} ${s}` : []
  })
  return (
    <section class="skills">
      <div class="title">
        <h2>{title}</h2>
        <span class="actions dim">{byState.join(' · ')}</span>
      </div>
      <FirstRows rows={skills} first={6} noun="skills">
        {(shown) => <Table caption={title} cards id={(k) => k.name} rows={shown} columns={columns} />}
      </FirstRows>
    </section>
  )
}
