package gateway

import (
	"net/http"
	"slices"
	"strconv"

	"cohort/coordinator/wire"
)

// wantsProgress reads the query parameter progress. Progress is optional, because it doubles the size of a response.
func wantsProgress(r *http.Request) (bool, error) {
	text := r.URL.Query().Get("progress")
	if text == "" {
		return false, nil
	}
	wanted, err := strconv.ParseBool(text)
	if err != nil {
		return false, invalidRequest(`parameter "progress" is %.40q, but must be true or false`, text)
	}
	return wanted, nil
}

// addProgress sets r.progress, if it is selected and not set yet. r must not have been narrowed.
func (s selection) addProgress(r *modelResponse) error {
	if !s.progress || r.student == nil || r.progress != nil {
		return nil
	}
	predictions, err := r.predictions()
	if err != nil {
		return err
	}
	p, err := s.confirmingP(r)
	if err != nil {
		return err
	}
	r.progress = r.student.Summarise(s.Skills, predictions, p, r.now)
	r.progress.Timeless = r.Timeless
	return nil
}

// confirmingP returns P(correct) of the selected skills if the model reports no mastery, because it then decides their statuses.
func (s selection) confirmingP(r *modelResponse) (map[string]float64, error) {
	p := map[string]float64{}
	if r.model.Version == 0 || r.timeline.Scope().ReportsMastery() {
		return p, nil
	}
	if len(s.Skills) == 0 {
		return decodeBySkill[float64](r.P)
	}
	for k, skill := range s.Skills {
		p[skill] = r.Asked[k]
	}
	return p, nil
}

// hasReviews reports whether the field reviews is selected. Unlike the other fields, it is not selected by default.
func (s selection) hasReviews() bool {
	return s.progress || slices.Contains(s.Fields, wire.FieldReviews)
}

// dueSkills returns the field reviews.
func (s selection) dueSkills(r *modelResponse) []string {
	if !s.hasReviews() || r.student == nil {
		return nil
	}
	return r.student.Reviews(s.Skills, r.now)
}
