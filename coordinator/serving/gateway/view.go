package gateway

import (
	"encoding/json"
	"math"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/service"
	"cohort/coordinator/serving/attempts"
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
	selected, err := parseSelection(r, append(stateFields(), wire.FieldHistory)...)
	if err != nil {
		return err
	}
	withProgress, err := wantsProgress(r, selected)
	if err != nil {
		return err
	}
	history, err := g.historyOf(r.Context(), g.resolveModel(r), student)
	if err != nil {
		return err
	}
	before := uint64(math.MaxUint64)
	if text := r.URL.Query().Get("before"); text != "" {
		if before, err = strconv.ParseUint(text, 10, 64); err != nil {
			return invalidRequest("parameter \"before\" must be the position of an answer: a non-negative integer")
		}
	}
	if !selected.has(wire.FieldHistory) {
		limit = 0
		before = math.MaxUint64
	}
	page := func(t *timeline) (begin, end uint64) {
		end = min(t.end(), before)
		return end - min(end, uint64(limit)), end
	}
	a, why := g.askState(r.Context(), g.resolveModel(r), history, func(t *timeline) uint64 {
		if begin, _ := page(t); t.end()-begin <= uint64(max(limit, maxFirstAttempts)) {
			return begin // the replica returns a prediction and a mastery for each answer from this position on
		}
		return t.end()
	}, at, selected)
	reply := wire.StudentView{Student: student, Masked: g.Attempts.MaskedID(student), At: at.Format(time.RFC3339)}
	if why != nil {
		reply.Why = why.Error()
		a = &modelResponse{seen: g.expectedTimeline(r.Context(), g.resolveModel(r), history)}
	} else {
		reply.Model = &a.model
		reply.Next = a.advice()
		reply.Beyond = a.Beyond
		reply.MasteredRight = a.MasteredRight
		reply.BeyondSkills = a.BeyondSkills
		reply.Stuck = a.stuck
		setVersionHeaders(w, a.model.Name, a.model.Version)
	}
	if withProgress && why == nil {
		if reply.Progress, err = a.progress(); err != nil {
			return err
		}
	}
	begin, end := page(a.seen)
	answers, err := a.seen.answers(begin, end)
	if err != nil {
		return err
	}
	reply.Answers = a.seen.end()
	reply.FromData = a.seen.joined.FromData()
	reply.Older = begin
	g.markDegraded(w)
	text, err := a.marshalWith(struct {
		*wire.StudentView
		History []wire.StudentAnswer `json:"history"` // shadows StudentView.History, so that the history follows the short fields
	}{&reply, a.history(begin, answers)})
	if err != nil {
		return err
	}
	writeBody(w, http.StatusOK, text)
	return nil
}

// history converts a page of answers to the API's type, newest first. begin is the position of page[0]. It adds the
// prediction before each answer and the mastery after it.
func (a *modelResponse) history(begin uint64, page []attempts.Answer) []wire.StudentAnswer {
	all := make([]wire.StudentAnswer, len(page))
	said := make([]float64, 2*len(page))
	for k := range page {
		at := begin + uint64(k)
		from := &page[k]
		to := &all[len(page)-1-k]
		*to = wire.StudentAnswer{At: at, Skill: from.Skill, Item: from.Item, Correct: from.Correct, Time: from.Time, Elapsed: from.Elapsed}
		if at >= a.from {
			to.P = a.Before.load(at-a.from, &said[2*k])
			to.Mastery = a.After.load(at-a.from, &said[2*k+1])
		}
		if _, logged := a.seen.joined.AttemptAt(at); !logged {
			to.Source = wire.SourceData
		}
	}
	return all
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
