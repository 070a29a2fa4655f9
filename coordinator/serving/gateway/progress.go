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

// addProgress sets r.progress, if it is selected and not set yet. r must still have the predictions for all skills.
func (s selection) addProgress(r *modelResponse) error {
	if !s.progress || r.student == nil || r.progress != nil {
		return nil
	}
	predictions, err := r.predictions()
	if err != nil {
		return err
	}
	p, err := decodeBySkill[float64](r.P)
	if err != nil {
		return err
	}
	r.progress = r.student.Summarise(s.Skills, predictions, p, r.now)
	r.progress.Timeless = r.Timeless
	return nil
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
