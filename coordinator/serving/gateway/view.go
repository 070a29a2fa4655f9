package gateway

import (
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// Page sizes.
const (
	studentsPage = 100    // default number of students
	answersPage  = 50     // default number of answers
	maxPage      = 1000   // maximum number of students
	maxHistory   = 20_000 // maximum number of answers; a replica can replay this many within studentHedgeDelay
)

// listStudents handles GET /v1/students on the leader.
func (g *Gateway) listStudents(w http.ResponseWriter, r *http.Request) error {
	limit, err := service.PageLimit(r, studentsPage, maxPage)
	if err != nil {
		return err
	}
	reply, err := g.Attempts.Students(r.Context(), r.URL.Query().Get("after"), limit)
	if err != nil {
		return err
	}
	return writeJSON(w, reply)
}

// viewStudent handles GET /v1/students/{student} on the leader, which has every acknowledged attempt. A student without
// attempts is not an error, because every student starts that way.
func (g *Gateway) viewStudent(w http.ResponseWriter, r *http.Request) error {
	student, err := studentOf(r)
	if err != nil {
		return err
	}
	limit, err := service.PageLimit(r, answersPage, maxHistory)
	if err != nil {
		return err
	}
	query := r.URL.Query()
	at, err := parseDate(query.Get("at"), query.Get("zone"), time.Now())
	if err != nil {
		return err
	}
	selected, err := parseStateSelection(r, wire.FieldHistory, wire.FieldReviews)
	if err != nil {
		return err
	}
	askedWork, err := parseWorkQuery(r, selected.progress)
	if err != nil {
		return err
	}
	askedWork.withMilestones = true
	endTurn, err := g.turns.take(r.Context(), student)
	if err != nil {
		return err
	}
	defer endTurn()
	history, err := g.historyOf(r.Context(), g.resolveModel(r), student)
	if err != nil {
		return err
	}
	page, err := parseHistoryPage(query.Get("before"), limit, selected)
	if err != nil {
		return err
	}

	response, modelErr := g.askState(r.Context(), g.resolveModel(r), history, page.predictFrom, at, selected)
	view := wire.StudentView{Student: student, Masked: g.Attempts.MaskedID(student), At: at.Format(time.RFC3339)}
	if modelErr != nil { // return the answers without predictions
		view.Why = modelErr.Error()
		response, err = g.assessWithoutModel(r.Context(), g.resolveModel(r), history, at)
		if err != nil {
			return err
		}
	} else {
		view.Model = &response.model
		setVersionHeaders(w, response.model.Name, response.model.Version)
	}

	view.Next = response.next
	view.Beyond = response.Beyond
	view.MasteredRight = response.MasteredRight
	view.BeyondSkills = response.BeyondSkills
	view.Stuck = selected.stuckSkills(response)
	if err := selected.addProgress(response); err != nil {
		return err
	}
	view.Progress = response.progress
	view.Reviews = selected.dueSkills(response)
	if query.Has("limit") && !selected.progress { // with progress, the list must agree with the statuses
		view.Reviews = view.Reviews[:min(len(view.Reviews), limit)]
	}
	view.Work, err = askedWork.summarise(response)
	if err != nil {
		return err
	}
	endTurn() // a slow client must not hold the turn
	return g.writeView(w, &view, response, page)
}

func writeJSON(w http.ResponseWriter, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	writeBody(w, http.StatusOK, text)
	return nil
}

// writeBody writes a JSON response. It sets Content-Length to avoid chunked encoding.
func writeBody(w http.ResponseWriter, status int, text []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(text)+1))
	w.WriteHeader(status)
	_, _ = w.Write(append(text, '\n')) // fails only if the client has disconnected
}
