import { count, decimal } from '../lib/format'
import type { AnswerGroups, GroupMeasures } from '../lib/types'
import { Table } from '../ui/table'

// What the names of groups that do not speak for themselves mean.
const meanings: Record<string, string> = {
  'same day': 'below 36 hours',
  week: 'below 8 days',
  month: 'below 31 days',
  new: 'not in the training',
  rare: 'below 10 answers in it',
  'seen before': 'by this student',
}

interface Props {
  groups: AnswerGroups
  title: string
  of: string // which answers
}

// AnswerGroupTables show how well a model predicts parts of some answers.
export function AnswerGroupTables({ groups, title, of }: Props) {
  return (
    <section>
      <h2>{title}</h2>
      <div class="thirds">
        <GroupTable of={of} head="Earlier answers" groups={groups.earlier_answers} />
        <GroupTable of={of} head="Pause on the skill" groups={groups.pause} />
        <GroupTable of={of} head="Question" groups={groups.question} />
      </div>
      <p class="dim">
        Error is the calibration error, from 20 answers on. A group has an AUC once ten answers are right and
        ten are wrong.
      </p>
    </section>
  )
}

function GroupTable({ of, head, groups }: { of: string; head: string; groups: GroupMeasures[] | undefined }) {
  return (
    groups && (
      <Table
        caption={`${of} by ${head.toLowerCase()}`}
        id={(g) => g.name}
        rows={groups}
        columns={[
          {
            head,
            main: true,
            cell: (g) => (
              <>
                {g.name}
                {meanings[g.name] && <small>{meanings[g.name]}</small>}
              </>
            ),
          },
          { head: 'Predicted answers', num: true, cell: (g) => count(g.answers) },
          { head: 'AUC', num: true, cell: (g) => decimal(g.candidate?.auc, 3) },
          { head: 'Error', num: true, cell: (g) => decimal(g.candidate?.calibration_error, 3) },
        ]}
      />
    )
  )
}
