package evaluate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// idsLevel is the first feature level at which test and evaluate stages store answer IDs.
const idsLevel = 19

// storesIDs reports whether this version of a test or evaluation stage stores the IDs of the predicted answers.
func storesIDs(s wire.Stage) bool {
	return s.CodeVersion() >= stagekind.VersionAt(s.Kind, idsLevel)
}

// readIDs returns the answer IDs of each test student, keyed by masked student ID, with one ID per history row.
// Students whose answers have no IDs are omitted. Shards do not have IDs, so it reads the dataset.
func (p *prediction) readIDs(ctx context.Context, b lake.Blobs) (map[string][]string, error) {
	ids := map[string][]string{}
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
			ids[strings.Clone(events[0].Student)] = idsOf(lake.Steps(events, p.data.Set.MultiSkill))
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
		if found := ids[student]; found != nil && len(found) < p.data.Tested.Rows(k) {
			return nil, fmt.Errorf("the dataset's answers do not match its shards: student %s", student)
		}
	}
	return ids, nil
}

// idsOf returns the events' IDs. It clones them, because the originals share memory with many other events.
func idsOf(events []dataplane.Event) []string {
	ids := make([]string, len(events))
	for k := range events {
		ids[k] = strings.Clone(events[k].ID)
	}
	return ids
}
