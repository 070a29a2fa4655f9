package schedulertest

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// Weekly is a stored job file whose upload was erased.
const Weekly = "name: weekly\nkind: pipeline\ndata: {events: sha256:forgotten}\nregister: {model: rasch, promote: true}\n" +
	"tune: {trials: 3, space: {train.lr: {low: 0.001, high: 0.01}}}\ncross_validate: {folds: 2}\ndeploy: {replicas: 2}\n"

// Learned returns a cluster whose production version 1 was trained on the data of an erased student.
func Learned(t *testing.T) *Traffic {
	t.Helper()
	h := NewTraffic(t, 1)
	h.Must(wire.CmdPromote, wire.Promote{Model: Rasch, Version: 1, Stage: wire.Production})
	h.Erase(1, strings.Repeat("a", 64))
	return h
}

// Erase records that a version was trained on an erased student's data. data is the hash of the remaining dataset.
func (h *Traffic) Erase(version int, data string) {
	h.T.Helper()
	h.Must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{
		{Model: Rasch, Version: version, Remaining: &wire.RemainingData{Since: Noon, Dataset: data}, Students: []string{"ada"}},
	}})
}

// EraseWithin erases a student of a version, with a deadline after the given period. A period of 0 means no deadline.
func (h *Traffic) EraseWithin(version int, student string, period time.Duration) {
	h.T.Helper()
	record := wire.ForgottenStudent{ID: student, Salt: []byte("salt")}
	if period != 0 {
		record.Deadline = h.Now + period.Milliseconds()
	}
	h.Must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{record}})
	students := []string{student}
	learned := wire.LearnedVersion{Model: Rasch, Version: version, Remaining: &wire.RemainingData{Since: h.Now}, Students: students}
	h.Must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{learned}, Students: students})
}
