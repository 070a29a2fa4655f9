import { useMemo, useRef, useState } from 'preact/hooks'
import { count, plural } from '../lib/format'
import { useOnce } from '../lib/live'
import { type Route, setQuery } from '../lib/route'
import { useMay } from '../lib/session'
import { useSkillName, WithSkillNames } from '../lib/skill-names'
import { sortRows } from '../lib/sort'
import type { Schemas } from '../lib/types'
import { Hint, Loaded } from '../ui/hint'
import { ItemPlot } from './item-plot'
import { Resolve, Resolved } from './item-resolution'
import { type Item, ItemTable } from './item-table'
import { FirstRows, ModelChoice } from './student-parts'

// maxItems limits the browser's memory usage. The search covers all loaded questions.
const maxItems = 100_000

// ItemsScreen shows the item report of a model.
export function ItemsScreen({ route }: { route: Route }) {
  const model = route.query.get('model') ?? ''
  const [changes, setChanges] = useState(0)
  const report = useOnce<Schemas['ItemsReply']>(
    `/v1/items?${new URLSearchParams({ model })}&limit=${maxItems}`,
    changes,
  )
  const changed = () => setChanges((n) => n + 1)
  return (
    <WithSkillNames model={model}>
      <div class="title">
        <h1>Questions</h1>
        <div class="actions filter">
          <ModelChoice model={model} />
        </div>
      </div>
      {report.error?.code === 'not_found' ? (
        <Hint title="No model is serving" command="cohort deploy start MODEL">
          This page shows the difficulty of each question, and finds wrong answer keys.
        </Hint>
      ) : (
        <Loaded live={report}>
          {(r) => <Report key={model} reply={r} query={route.query} changed={changed} />}
        </Loaded>
      )}
    </WithSkillNames>
  )
}

function itemsOf(reply: Schemas['ItemsReply']): Item[] {
  return (reply.items ?? []).flatMap(({ item, report, resolution }) =>
    report ? [{ ...report, item, resolution }] : [],
  )
}

// filterItems returns the items of a skill whose ID or skill name contains a text. An empty skill means all skills.
export function filterItems<T extends Pick<Item, 'item' | 'skill'>>(
  items: T[],
  { search, skill }: { search: string; skill: string },
  nameOf: (skill: string) => string,
): T[] {
  const wanted = search.trim().toLowerCase()
  const contains = (text: string) => text.toLowerCase().includes(wanted)
  return items
    .filter((i) => !skill || i.skill === skill)
    .filter((i) => contains(i.item) || contains(nameOf(i.skill)))
}

interface ReportProps {
  reply: Schemas['ItemsReply']
  query: URLSearchParams
  changed: () => void
}

function Report({ reply, query, changed }: ReportProps) {
  const items = useMemo(() => itemsOf(reply), [reply])
  const [clicked, setClicked] = useState('')
  const plot = useRef<HTMLDivElement>(null)
  const nameOf = useSkillName()
  const operator = useMay('operator')
  const resolutions = (reply.items ?? []).flatMap((i) => i.resolution ?? [])
  const resolved = <Resolved all={resolutions} mayUndo={operator} changed={changed} />
  if (items.length === 0) {
    return (
      <>
        <p class="note">No item report: {reply.note}.</p>
        {resolved}
      </>
    )
  }
  const search = query.get('search') ?? ''
  const skill = query.get('skill') ?? ''
  const found = filterItems(items, { search, skill }, nameOf)
  const chosen = found.find((i) => i.item === clicked) ?? found[0]
  const withFinding = items.filter((i) => i.finding).length
  const choose = (item: string) => {
    setClicked(item)
    plot.current?.scrollIntoView({ block: 'nearest' })
  }
  return (
    <>
      <p>
        {count(withFinding)} of {plural(reply.total, 'question')} {withFinding === 1 ? 'has' : 'have'} a
        finding.
        {reply.total > maxItems && ` This page has only the first ${count(maxItems)} questions.`}
      </p>
      {resolved}
      <section class="questions">
        <h2>Questions, findings first</h2>
        <Filter items={items} search={search} skill={skill} />
        <p class="dim" role="status">
          {found.length < items.length && `Matching: ${plural(found.length, 'question')}. `}
          Select a question to plot it. The figures count each student's first answer, with 95 % intervals in
          brackets. Half of the average students pass a question of difficulty 0. A typical discrimination is
          1.
        </p>
        {chosen && (
          <FirstRows key={`${skill} ${search}`} rows={found} first={10} noun="questions">
            {(shown) => (
              <ItemTable
                items={shown}
                chosen={chosen.item}
                choose={choose}
                model={reply.model.name}
                mayResolve={operator}
                changed={changed}
              />
            )}
          </FirstRows>
        )}
      </section>
      {chosen && (
        <div class="halves" ref={plot}>
          <ItemPlot item={chosen.item} report={chosen} />
          {operator && !chosen.finding && chosen.resolution?.verdict !== 'wrong_key' && (
            <section>
              <h2>No finding</h2>
              <p>
                If you know that the key of question {chosen.item} was wrong, exclude its earlier answers.
              </p>
              <Resolve model={reply.model.name} item={chosen.item} hasFinding={false} changed={changed} />
            </section>
          )}
        </div>
      )}
    </>
  )
}

function Filter({ items, search, skill }: { items: Item[]; search: string; skill: string }) {
  const nameOf = useSkillName()
  const skills = useMemo(() => [...new Set(items.map((i) => i.skill))], [items])
  return (
    <div class="filter">
      <label>
        Search
        <input
          type="search"
          placeholder="Question or skill"
          defaultValue={search}
          onInput={(e) => setQuery('search', e.currentTarget.value)}
        />
      </label>
      <label>
        Skill
        <select value={skill} onChange={(e) => setQuery('skill', e.currentTarget.value)}>
          <option value="">All skills</option>
          {sortRows(skills, nameOf, false).map((id) => (
            <option key={id} value={id}>
              {nameOf(id)}
            </option>
          ))}
        </select>
      </label>
    </div>
  )
}
