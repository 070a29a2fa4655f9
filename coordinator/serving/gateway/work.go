package gateway

import (
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/service/route"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/student/work"
	"cohort/coordinator/wire"
)

func workParam() route.Parameter {
	return route.Param("work", "", "Also return `work`: the answers on all skills in a period, and whether the student needs help. "+
		"The value is the period's start, such as 2027-06-07T00:00:00Z, or a number of latest answers. It requires `progress=true`.")
}

// workQuery asks for a wire.StudentWork. The zero value asks for nothing.
type workQuery struct {
	period         *work.Period
	withMilestones bool
}

// parseWorkQuery reads the query parameter work.
func parseWorkQuery(r *http.Request, withProgress bool) (workQuery, error) {
	text := r.URL.Query().Get("work")
	if text == "" {
		return workQuery{}, nil
	}
	if !withProgress {
		return workQuery{}, invalidRequest(`parameter "work" requires progress: add progress=true`)
	}
	if latest, err := strconv.Atoi(text); err == nil && latest > 0 {
		return workQuery{period: &work.Period{Latest: latest}}, nil
	}
	since, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return workQuery{}, invalidRequest(`parameter "work" is %.40q, but must be a time such as 2027-06-07T00:00:00Z, or a positive number of answers`, text)
	}
	return workQuery{period: &work.Period{Since: since}}, nil
}

// summarise returns the work of a response's student, or nil if the request did not ask for it.
func (q workQuery) summarise(response *modelResponse) (result *wire.StudentWork, err error) {
	if q.period == nil {
		return result, nil
	}
	answers, err := response.timeline.answers(0, response.timeline.end())
	if err != nil {
		return nil, err
	}
	history := make([]progress.Answer, 0, len(answers))
	for k := range answers {
		if !answers[k].Again {
			history = append(history, evidenceOf(&answers[k]))
		}
	}
	result = work.Summarise(history, *q.period, response.student.Spelling)
	if q.withMilestones {
		result.Milestones = work.Milestones(history)
	}
	return result, nil
}
