package lake_test

import (
	"slices"
	"testing"

	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
)

// otherStudents have IDs of their own, so that IDs look unique.
const otherStudents = ", y 8 q s 1 0, z 9 q s 1 0"

func TestDecide_MovesAnswersByTheDeclaredRule(t *testing.T) {
	const (
		merge     = "a 1 q s 5 1, a 2 q s 6 1, b 1 q s 5 2, b 2 q s 6 2"
		team      = "a 1 q s 5 1, a 2 q s 6 1, b 1 q s 5 2"
		otherItem = "a 1 q s 5 1, a 1 r s 5 2"
	)
	for name, c := range map[string]struct {
		rule            decision.MoveRule
		records, want   string
		refused, reused int64
	}{
		"whole account":   {rule: decision.MoveAccounts, records: merge, want: "b 1 q s 5 0, b 2 q s 6 0"},
		"part of account": {rule: decision.MoveAccounts, records: team, want: "a 1 q s 5 0, a 2 q s 6 0, b 1 q s 5 0", refused: 1},
		"two teams": {
			rule: decision.MoveAccounts, records: team + ", c 2 q s 6 2", want: "a 1 q s 5 0, a 2 q s 6 0, b 1 q s 5 0, c 2 q s 6 0", refused: 2,
		},
		"account with shared IDs": {
			rule: decision.MoveAccounts, records: "a 1 q s 5 1, b 1 q s 5 2, c 2 q s 5 1, d 2 q s 6 1",
			want: "a 1 q s 5 0, b 1 q s 5 0, c 2 q s 5 0, d 2 q s 6 0", refused: 1,
		},
		"undeclared item": {rule: decision.MoveAccounts, records: otherItem, want: "a 1 q s 5 0, a 1 r s 5 0", refused: 1},
		"unique student":  {rule: decision.MoveRows, records: team, want: "a 2 q s 6 0, b 1 q s 5 0"},
		"unique item":     {rule: decision.MoveRows, records: otherItem, want: "a 1 r s 5 0"},
		"equal revisions": {rule: decision.MoveRows, records: "a 1 q s 5 1, b 1 r s 5 1", want: "a 1 q s 5 0, b 1 r s 5 0"},
		"recreated table": {rule: decision.MoveRows, records: "a 1 q s 5 1, b 1 q s 6 2", want: "a 1 q s 5 0, b 1 q s 6 0", reused: 1},
		"to a marker":     {rule: decision.MoveRows, records: "a 1 q s 5 1, a 2 q s 6 1, b 1 q excluded 5 2", want: "a 2 q s 6 0"},
		"not unique":      {rule: decision.MoveNothing, records: merge, want: "a 1 q s 5 0, a 2 q s 6 0, b 1 q s 5 0, b 2 q s 6 0"},
	} {
		t.Run(name, func(t *testing.T) {
			r := decide(t, c.records+otherStudents, c.rule, c.want+otherStudents)
			if r.Moves.Refused != c.refused {
				t.Errorf("answers that a declaration would remove = %d, want %d", r.Moves.Refused, c.refused)
			}
			if r.Moves.Reused != c.reused {
				t.Errorf("IDs with several times = %d, want %d", r.Moves.Reused, c.reused)
			}
		})
	}
}

// decide checks the answers that some records give.
func decide(t *testing.T, text string, rule decision.MoveRule, want string) lake.Revised {
	t.Helper()
	records := parseRecords(t, text)
	records.Revises = true
	r, err := records.Decide(t.Context(), t.TempDir(), decision.Policy{Moves: rule})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Events.Close()
	b := lake.NewMemory()
	expectRecords(t, b, storeRecords(t, b, r.Events), want)
	return r
}

func TestDecide_LetsTheNewestRecordDecide(t *testing.T) {
	for name, c := range map[string]struct {
		records, want string
		omitted       decision.Omitted
	}{
		"newer marker":       {records: "a 1 q s 5 1, a 1 q t 5 1, a 1 q excluded 5 2", omitted: decision.Omitted{Withdrawn: 1, Markers: 1}},
		"late older record":  {records: "a 1 q excluded 5 2, a 1 q s 5 1", omitted: decision.Omitted{Withdrawn: 1, Markers: 1}},
		"only a marker":      {records: "a 1 q excluded 5 2", omitted: decision.Omitted{Markers: 1}},
		"one skill excluded": {records: "a 1 q excluded 5 1, a 1 q s 5 1", want: ", a 1 q s 5 0"},
		"graded again":       {records: "a 1 q s 5 1, a 1 q excluded 4 2, a 1 q t 7 3", want: ", a 1 q t 5 0"},
		"hidden":             {records: "a 1 q s 5 1, a 1 q hidden 5 2", omitted: decision.Omitted{Hidden: 1}},
		"one skill hidden":   {records: "a 1 q s 5 1, a 1 q hidden 5 1", want: ", a 1 q s 5 0", omitted: decision.Omitted{Hidden: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			r := decide(t, "a 0 q s 1 1, "+c.records, decision.MoveAccounts, "a 0 q s 1 0"+c.want)
			if r.Omitted != c.omitted {
				t.Errorf("omitted = %+v, want %+v", r.Omitted, c.omitted)
			}
		})
	}
}

// storeExtraction stores an extraction whose answers follow from records.
func storeExtraction(t *testing.T, b lake.Blobs, text string, rule decision.MoveRule) string {
	t.Helper()
	records := parseRecords(t, text)
	records.Revises = true
	r, err := records.Decide(t.Context(), t.TempDir(), decision.Policy{Moves: rule})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Events.Close()
	hash, err := lake.WriteExtraction(t.Context(), b, &lake.Extraction{
		Dataset: storeRecords(t, b, r.Events), Written: storeRecords(t, b, records), MoveRule: rule, Moved: r.Moves.Answers, Omitted: r.Omitted,
	})
	if err != nil {
		t.Fatal(err)
	}
	return hash
}

func eraseFromExtraction(t *testing.T, b lake.Blobs, hash, student string) *lake.Extraction {
	t.Helper()
	successor, err := lake.NewEraser(b, forgetting(student)).Extraction(t.Context(), hash)
	if err != nil {
		t.Fatal(err)
	}
	cleaned, err := lake.ReadExtraction(t.Context(), b, successor)
	if err != nil {
		t.Fatal(err)
	}
	return cleaned
}

func TestEraser_KeepsMovedAnswersWithdrawnFromTheFormerStudent(t *testing.T) {
	const former = "a 1 q s 5 1, a 1 q t 5 1"
	for _, rule := range []decision.MoveRule{decision.MoveAccounts, decision.MoveRows} {
		b := lake.NewMemory()
		cleaned := eraseFromExtraction(t, b, storeExtraction(t, b, former+", b 1 q s 5 7"+otherStudents, rule), "b")
		expectRecords(t, b, cleaned.Written, "a 1 q moved 5 7"+otherStudents)

		reread := parseRecords(t, former+", a 1 q moved 5 7"+otherStudents)
		reread.Revises = true
		expectRecords(t, b, storeRecords(t, b, reread), "a 1 q moved 5 7"+otherStudents)
	}
}

func TestEraser_LeavesTheAnswersOfTeamMates(t *testing.T) {
	const mate = "a 1 q s 5 1, a 2 q s 6 1"
	b := lake.NewMemory()
	cleaned := eraseFromExtraction(t, b, storeExtraction(t, b, mate+", b 1 q s 5 7"+otherStudents, decision.MoveAccounts), "b")
	expectRecords(t, b, cleaned.Written, mate+otherStudents)
}

func TestEraser_CoversHiddenAnswersAndMarkers(t *testing.T) {
	records := []string{"a 1 q hidden 5 1", "b 2 q excluded 5 1", "c 3 q s 5 1"}
	for k, student := range []string{"a", "b", "c"} {
		b := lake.NewMemory()
		cleaned := eraseFromExtraction(t, b, storeExtraction(t, b, records[0]+", "+records[1]+", "+records[2], decision.MoveRows), student)
		others := slices.Delete(slices.Clone(records), k, k+1)
		expectRecords(t, b, cleaned.Written, others[0]+", "+others[1])
	}
}
