package gateway

import (
	"encoding/json"
	"math"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/api/service"
	"cohort/coordinator/wire"
)

// Lengths of a page.
const (
	studentsPage = 100    // students, where the request names no limit
	answersPage  = 50     // answers of a history, likewise
	maxPage      = 1000   // of students or questions
	maxHistory   = 20_000 // of answers; a replica computes so many anew within studentHangTime
)

// listStudents handles GET /v1/students, on the leader.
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

// viewStudent handles GET /v1/students/{student}, on the leader, which has every attempt that was
// answered. Somebody without an attempt is no error: that is how all students begin.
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
	only, err := parseSelection(r, append(stateFields(), wire.FieldHistory)...)
	if err != nil {
		return err
	}
	history, err := g.historyOf(r.Context(), modelOf(r), student)
	if err != nil {
		return err
	}
	before := uint64(math.MaxUint64)
	if text := r.URL.Query().Get("before"); text != "" {
		if before, err = strconv.ParseUint(text, 10, 64); err != nil {
			return invalidRequest("parameter \"before\" must be the position of an answer: a non-negative integer")
		}
	}
	if !only.has(wire.FieldHistory) {
		limit, before = 0, math.MaxUint64
	}
	page := func(t *timeline) (begin, end uint64) {
		end = min(t.end(), before)
		return end - min(end, uint64(limit)), end
	}
	a, why := g.askState(r.Context(), modelOf(r), history, func(t *timeline) uint64 {
		if begin, _ := page(t); t.end()-begin <= uint64(max(limit, maxFirstAttempts)) {
			return begin // the model also says what it said around each answer of the page
		}
		return t.end()
	}, at, only)
	reply := wire.StudentView{Student: student, Masked: g.Attempts.MaskedID(student), At: at.Format(time.RFC3339)}
	if why != nil {
		reply.Why, a = why.Error(), &modelAnswer{seen: g.expectedTimeline(r.Context(), modelOf(r), history)}
	} else {
		reply.Model, reply.Next, reply.Beyond = &a.model, a.advice(), a.Beyond
		reply.MasteredRight, reply.BeyondSkills = a.MasteredRight, a.BeyondSkills
		setVersionHeaders(w, a.model.Name, a.model.Version)
	}
	begin, end := page(a.seen)
	answers, err := a.seen.answers(begin, end)
	if err != nil {
		return err
	}
	reply.Answers, reply.FromData, reply.Older = a.seen.end(), uint64(len(a.seen.past)), begin
	g.markDegraded(w)
	room, _ := g.buffers.Get().(*[]byte)
	if room == nil {
		room = new([]byte)
	}
	defer g.buffers.Put(room)
	if *room, err = a.appendView((*room)[:0], &reply, answers); err != nil {
		return err
	}
	writeBody(w, http.StatusOK, *room)
	return nil
}

func writeJSON(w http.ResponseWriter, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	writeBody(w, http.StatusOK, text)
	return nil
}

// writeBody answers with a status and a JSON text. Its length is known, so that a long one needs no chunks.
func writeBody(w http.ResponseWriter, status int, text []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(text)+1))
	w.WriteHeader(status)
	_, _ = w.Write(append(text, '\n')) // it fails only if the client has gone
}
