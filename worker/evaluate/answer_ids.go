package evaluate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

// storesIDs reports whether this version of a test or evaluation stage stores the IDs of the predicted answers.
func storesIDs(s wire.Stage) bool {
	return s.CodeLevel() >= featurelevel.AnswerIDs
}

// readIDs returns the answer IDs of each test student, keyed by masked student ID, with one ID per history row.
// Students whose answers have no IDs are omitted. Shards do not have IDs, so it reads the dataset.
func (p *prediction) readIDs(ctx context.Context, b lake.Blobs) (map[string]answerIDs, error) {
	ids := map[string]answerIDs{}
	if !p.withIDs || p.data.Set.Dataset == "" {
		return ids, nil
	}
	var (
		student string
		wanted  bool
		events  []dataplane.Event // the current student's events; empty unless that is a test student
	)
	endStudent := func() {
		if slices.ContainsFunc(events, func(e dataplane.Event) bool { return e.ID != "" }) {
			ids[strings.Clone(events[0].Student)] = packIDs(lake.Steps(events, p.data.Set.MultiSkill))
		}
		events = events[:0]
	}
	err := lake.ReadEventsWithIDs(ctx, b, p.data.Set.Dataset, func(e *dataplane.Event) error {
		if e.Student != student {
			endStudent()
			student = e.Student
			_, wanted = p.data.Tested.Find(student)
		}
		if wanted {
			events = append(events, *e)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read the IDs of the answers: %w", err)
	}
	endStudent()
	for k := range p.data.Tested.Len() {
		student := p.data.Tested.Student(k)
		if found, ok := ids[student]; ok && len(found.ends) < p.data.Tested.Rows(k) {
			return nil, fmt.Errorf("the dataset's answers do not match its shards for student %s", student)
		}
	}
	return ids, nil
}

// answerIDs holds the IDs of a student's rows in one string, which halves their memory. The zero value has no IDs.
type answerIDs struct {
	joined string
	ends   []uint32 // where each ID ends in joined
}

// packIDs returns a copy of the events' IDs.
func packIDs(events []dataplane.Event) answerIDs {
	var joined []byte
	ends := make([]uint32, len(events))
	for k := range events {
		joined = append(joined, events[k].ID...)
		ends[k] = uint32(len(joined))
	}
	return answerIDs{joined: string(joined), ends: ends}
}

// at returns the ID of a row, or "" if the student's answers have no IDs.
func (a answerIDs) at(row int) string {
	if a.ends == nil {
		return ""
	}
	start := uint32(0)
	if row > 0 {
		start = a.ends[row-1]
	}
	return a.joined[start:a.ends[row]]
}
