import { count, decimal } from '../lib/format'
import type { AnswerGroups, GroupMeasures } from '../lib/types'
import { Detail } from '../ui/clamp'
import { Table } from '../ui/table'

// meanings explains the group names that are not self-explanatory.
const meanings: Record<string, string> = {
  'same day': 'under 36 hours',
  week: 'under 8 days',
  month: 'under 31 days',
  new: 'not in the training data',
  rare: 'under 10 training answers',
  'seen before': 'by this student',
}

interface Props {
  groups: AnswerGroups
  title: string
  of: string // names the answers in captions, such as "Test answers"
}

// AnswerGroupTables shows how well a model predicts each group of answers.
export function AnswerGroupTables({ groups, title, of }: Props) {
  return (
    <section>
      <h2>{title}</h2>
      <div class="thirds">
        <GroupTable of={of} head="Earlier answers" groups={groups.earlier_answers ?? []} />
        <GroupTable of={of} head="Time since last practice" groups={groups.pause} />
        <GroupTable of={of} head="Question" groups={groups.question} />
      </div>
      <p class="dim">
        Error is the calibration error, which requires at least 20 answers. AUC requires at least 10 correct
        and 10 incorrect answers.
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
                {meanings[g.name] && <Detail>{meanings[g.name]}</Detail>}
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
