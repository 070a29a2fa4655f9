package erasure

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// studentReader collects the data of one student for an export.
type studentReader struct {
	view   *state.View
	blobs  *searchedBlobs
	log    AttemptLog
	masked map[string][]string // the student's masked IDs, by the fingerprint of the mask key
	data   wire.StudentData
}

// serveStudentData exports the data of the student whom the same request would erase.
func (s *Service) serveStudentData(r *http.Request, q wire.StudentToForget) (wire.StudentData, error) {
	v := s.State.Read()
	matches, err := s.matchStudents(r.Context(), v, wire.ForgetStudentsRequest{Students: []wire.StudentToForget{q}})
	if err != nil {
		return wire.StudentData{}, err
	}
	student := matches[0].StudentToForget
	if slices.ContainsFunc(idsOf(student.Student), v.IsForgotten) {
		return wire.StudentData{}, service.Conflict(`student %q has been erased: "cohort student certificate" certifies that`, q.Student)
	}
	reader := s.newStudentReader(v, student)
	for _, read := range []func(context.Context) error{reader.readAnswers, reader.readAttempts, reader.readFeatures, reader.readScores} {
		if err := read(r.Context()); err != nil {
			return wire.StudentData{}, s.explainMissingFile(err)
		}
	}
	data := reader.data
	if len(data.Answers)+len(data.Attempts)+len(data.Features)+len(data.Scores) == 0 {
		return wire.StudentData{}, &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no data was found for student %q", q.Student)}
	}
	return data, nil
}

func (s *Service) newStudentReader(v *state.View, student wire.StudentToForget) *studentReader {
	r := &studentReader{view: v, blobs: &searchedBlobs{Blobs: s.Blobs, view: v}, log: s.Attempts, masked: map[string][]string{}}
	r.data = wire.StudentData{
		Student: student.Student, Exported: s.Now().UnixMilli(), Lost: lostFiles(v),
		Answers: []wire.StoredAnswer{}, Attempts: []wire.Attempt{}, Groups: []wire.StoredGroup{},
		Features: []wire.StoredFeatures{}, Scores: []wire.StoredScores{},
	}
	for _, id := range idsOf(student.Student) {
		eachMaskedID(id, s.maskKeys(), student.Masked, func(mask, masked string) { r.masked[mask] = appendNew(r.masked[mask], masked) })
	}
	return r
}

// explainMissingFile returns the response to an error that has ended an export.
func (s *Service) explainMissingFile(err error) error {
	lost, isLost := errors.AsType[*lostError](err)
	switch {
	case isLost && !s.State.Read().IsErased(lost.Hash):
		return service.Conflict("the export would be incomplete: %v", lost)
	case isLost || errors.Is(err, lake.ErrNotFound):
		return service.Conflict("another student's erasure is replacing a file that the export needs: try again")
	}
	return err
}

// ignoreWrittenOff returns nil for the error of a written-off file, because StudentData.Lost lists those files.
func ignoreWrittenOff(err error) error {
	if errors.Is(err, lake.ErrWrittenOff) {
		return nil
	}
	return err
}

// appendNew appends a value to a list that does not have it yet.
func appendNew[T comparable](list []T, value T) []T {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}
