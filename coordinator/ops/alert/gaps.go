package alert

import (
	"fmt"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// explainGap rewrites the problem of a job that needs source.accept_gap, because a retry would fail again. The command is in the
// text, since an incident shows the todo of only one of its problems.
func explainGap(j *wire.Job, f *problem) {
	switch {
	case strings.Contains(j.Reason, wire.AdviceAfterGap):
		f.todo = `Until the gap is accepted, each run stores the new records and then fails. See "cohort docs stored-answers"`
	case strings.Contains(j.Reason, wire.AdviceAfterChangedSource): // the rest of this error may identify students
		f.text = fmt.Sprintf("%s and stored nothing: its source no longer matches the stored answers, for example because a "+
			"topic was recreated, a database was restored, an export was corrected or the job file was edited. %s",
			phrase.JobFailed.Format(j.ID), wire.AdviceAfterChangedSource)
		f.todo = fmt.Sprintf(`First check the cause with "cohort job status %s"`, j.ID)
	}
}
