import { abbreviateHeader, maxHeaderLength } from '../lib/abbreviate'
import { type ClassGrid, type ClassStudent, matchesFilter } from '../lib/class-grid'
import { count } from '../lib/format'
import { findGrid, gridCaption } from '../lib/grid-position'
import { byUrgency, states } from '../lib/progress'
import { setQuery } from '../lib/route'
import { Clamp } from '../ui/clamp'
import { QueryInput } from '../ui/query-input'
import { Scroll } from '../ui/scroll'
import { look } from '../ui/state'
import type { LinkTo } from './class-lists'
import { FirstRows, useSkillLabel } from './student-parts'

const firstStudents = 40
const firstSkills = 10 // number of columns that fit on a desktop screen

// SkipToGrid lets keyboard users skip the controls and the lists.
export function SkipToGrid() {
  return (
    <button type="button" class="skip" onClick={() => findGrid()?.focus()}>
      Skip to the grid
    </button>
  )
}

// cell is a plain function rather than a component for speed, because a class has thousands of cells.
function cell(student: ClassStudent, skill: string) {
  const k = student.bySkill.get(skill)
  if (!k) return <td />
  const [tone, sign] = look(k.state)
  return (
    <td class={tone} title={k.state}>
      <span role="img" aria-label={k.state}>
        {sign}
      </span>
      {` ${k.period.correct}/${k.period.answers}`}
    </td>
  )
}

// sortBySkill puts the students with the most urgent state in a skill first.
function sortBySkill(students: ClassStudent[], skill: string): ClassStudent[] {
  return students.toSorted((a, b) => {
    const first = a.bySkill.get(skill)
    const second = b.bySkill.get(skill)
    return first && second ? byUrgency(first, second) : Number(!first) - Number(!second)
  })
}

// focusNeighbour moves between the column headers with the arrow keys, so that they need only one tab stop.
function focusNeighbour(event: KeyboardEvent) {
  const header = (event.currentTarget as HTMLElement).parentElement
  const neighbour = { ArrowLeft: header?.previousElementSibling, ArrowRight: header?.nextElementSibling }[
    event.key
  ]
  if (!neighbour || event.altKey) return
  event.preventDefault()
  neighbour.querySelector('button')?.focus()
}

interface HeatmapProps {
  grid: ClassGrid
  query: URLSearchParams
  linkTo: LinkTo
}

// Heatmap shows a grid of students by skills, both most urgent first. The URL holds its filter, order and size.
export function Heatmap({ grid, query, linkTo }: HeatmapProps) {
  const filter = query.get('skills') ?? ''
  const showsAll = query.get('columns') === 'all'
  const labelOf = useSkillLabel()
  const matching = grid.skills.map((k) => k.name).filter((name) => matchesFilter(labelOf(name), filter))
  const skills = showsAll ? matching : matching.slice(0, firstSkills)
  return (
    <section>
      <div class="title">
        <h2>Correct answers in this period</h2>
        <div class="actions">
          <QueryInput label="Filter skills" inline type="search" param="skills" value={filter} />
          {matching.length > firstSkills && (
            <button type="button" onClick={() => setQuery('columns', showsAll ? '' : 'all')}>
              {showsAll ? `Show ${firstSkills} skills` : `Show all ${count(matching.length)} skills`}
            </button>
          )}
        </div>
      </div>
      <p class="levels">
        {states.map((state) => (
          <span key={state} class={look(state)[0]}>
            {look(state)[1]} {state}
          </span>
        ))}
        <span class="dim">A colour judges all answers so far. The numbers cover only this period.</span>
      </p>
      {skills.length > 0 ? (
        <Cells students={grid.students} skills={skills} query={query} linkTo={linkTo} />
      ) : (
        <p>No skill in this period matches “{filter}”.</p>
      )}
    </section>
  )
}

interface CellsProps {
  students: ClassStudent[]
  skills: string[]
  query: URLSearchParams
  linkTo: LinkTo
}

// Cells is the grid's table. Clicking a skill sorts the students by it.
function Cells({ students, skills, query, linkTo }: CellsProps) {
  const by = query.get('sort') ?? ''
  const labelOf = useSkillLabel()
  const labels = skills.map(labelOf)
  const isLong = (skill: string) => labelOf(skill).length > maxHeaderLength
  const head = (skill: string, column: number) => (
    <th key={skill} scope="col" aria-sort={skill === by ? 'ascending' : undefined}>
      <button
        type="button"
        class={isLong(skill) ? 'sort long' : 'sort'}
        aria-description={isLong(skill) ? labelOf(skill) : undefined}
        tabIndex={column === 0 ? 0 : -1}
        onKeyDown={focusNeighbour}
        onClick={() => setQuery('sort', skill === by ? '' : skill)}
      >
        <Clamp whole={labelOf(skill)}>{abbreviateHeader(labelOf(skill), labels)}</Clamp>
      </button>
    </th>
  )
  return (
    <FirstRows
      rows={skills.includes(by) ? sortBySkill(students, by) : students}
      first={Math.max(firstStudents, Number(query.get('rows')) || 0)}
      noun="students"
      extended={(rows) => setQuery('rows', String(rows))}
    >
      {(shown) => (
        <Scroll label={gridCaption} tall>
          <table class="heatmap">
            <caption class="unseen">{gridCaption}</caption>
            <thead>
              <tr>
                <th scope="col">Student</th>
                <th scope="col">All skills</th>
                {skills.map(head)}
              </tr>
            </thead>
            <tbody>
              {shown.map((s) => (
                <tr key={s.student}>
                  <th scope="row">{linkTo(s.student)}</th>
                  <td>{s.total.answers > 0 && `${s.total.correct}/${s.total.answers}`}</td>
                  {skills.map((skill) => cell(s, skill))}
                </tr>
              ))}
            </tbody>
          </table>
        </Scroll>
      )}
    </FirstRows>
  )
}
