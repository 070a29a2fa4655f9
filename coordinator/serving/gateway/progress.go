package gateway

import (
	"net/http"
	"strconv"

	"cohort/coordinator/wire"
)

// wantsProgress reads the query parameter progress. Progress is optional, because it doubles the size of a response.
func wantsProgress(r *http.Request, selected selection) (bool, error) {
	text := r.URL.Query().Get("progress")
	if text == "" {
		return false, nil
	}
	wanted, err := strconv.ParseBool(text)
	if err != nil {
		return false, invalidRequest(`parameter "progress" is %.40q, but must be true or false`, text)
	}
	if wanted && (selected.Fields != nil || len(selected.Skills) > 0) {
		return false, invalidRequest(`parameter "progress" needs the whole knowledge state: remove "skill" and "fields"`)
	}
	return wanted, nil
}

// progress summarises the student's practised skills. The request must have selected all skills and fields.
func (a *modelResponse) progress() (*wire.StudentProgress, error) {
	predictions, err := a.predictions()
	if err != nil {
		return nil, err
	}
	p, err := decodeBySkill[float64](a.P)
	if err != nil {
		return nil, err
	}
	result := a.student.Summarise(predictions, p, a.now)
	result.Timeless = a.Timeless
	return result, nil
}
