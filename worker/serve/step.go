package serve

import (
	"bytes"
	"context"
	"encoding/json"
	"math"
	"net/http"

	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
	"cohort/dataplane/format/jsonscan"
	"cohort/dataplane/table/value"
	"cohort/kernels/rekt"
)

// maxStudent bounds the length of a student's ID, in bytes.
const maxStudent = 1024

// handleStep adds a student's new attempts to his state, and answers with the probabilities after
// them.
func (r *Replica) handleStep(w http.ResponseWriter, req *http.Request) {
	ctx, cancel := context.WithTimeout(req.Context(), r.timeout)
	defer cancel()
	room, _ := r.buffers.Get().(*[]byte)
	if room == nil {
		room = new([]byte)
	}
	defer r.buffers.Put(room)
	out, status, err := r.runStep(ctx, w, req, *room)
	if err != nil {
		r.writeFailure(w, err)
		return
	}
	writeJSON(w, status, out)
	*room = out[:0]
}

// runStep returns the reply and its HTTP status. If the student's state is missing and the request
// does not contain the window to replay, the status is 409 and the reply says from which position
// on attempts are needed. The reply may be appended to room.
func (r *Replica) runStep(
	ctx context.Context, w http.ResponseWriter, req *http.Request, room []byte,
) (out []byte, status int, err error) {
	if kind, err := contentType(req); err != nil || kind != "application/json" {
		return nil, 0, &requestError{http.StatusUnsupportedMediaType, "a step must have the content type application/json"}
	}
	text, err := readBody(w, req)
	if err != nil {
		return nil, 0, err
	}
	if err := checkStepSize(text); err != nil {
		return nil, 0, err
	}
	q, err := decodeStep(text)
	if err != nil {
		return nil, 0, badRequest("the step is not valid: %v", err)
	}
	answers, err := r.model.readAttempts(q)
	if err != nil {
		return nil, 0, err
	}
	cached := r.states.Get(q.Student)
	had, asked := cached.stateFor(q.From, answers), r.model.readQuestions(q.Ask)
	ask := questions{
		all: asked, at: q.At, planned: q.Planned, recall: q.Recall, masteries: r.model.selectMasteries(q.Masteries),
		uncorrected: q.Uncorrected, allSkills: !q.Brief && (!q.OmitP || !q.OmitNext),
	}
	learned := uint64(0)
	if !q.Uncorrected {
		ask.corrections, learned = r.learned.find(ctx, q.Learned)
	}
	o, err := r.model.step(ctx, had, q.From, answers, ask)
	if err != nil {
		return nil, 0, err
	}
	o.recalled, o.learned, o.uncorrected = q.Recall, learned, q.Uncorrected
	o.omitP, o.omitMoves = q.OmitP, q.Brief
	r.metrics.steps.WithLabelValues(o.from).Inc()
	if o.state == nil {
		refusal := wire.StepReply{Need: o.need}
		if had != nil {
			refusal.Has = had.end()
		}
		out, err = json.Marshal(refusal)
		return out, http.StatusConflict, err
	}
	// A request that only reads puts nothing back: a newer state may be there by now.
	if o.from != "state" || o.state.end() != had.end() {
		// No network remembers more answers than ReKT.
		r.states.Put(q.Student, cached.after(o, q.From, answers, rekt.Windows(r.model.window)*r.model.window))
	}
	return r.model.appendStepReply(room, q.From+uint64(len(answers)), o, asked), http.StatusOK, nil
}

// checkStepSize counts the elements of a request's lists before they are decoded.
func checkStepSize(text []byte) error {
	if bytes.Count(text, []byte(",")) < scoring.MaxSequences {
		return nil // no list can be too long
	}
	for name, list := range jsonscan.Fields(text) {
		limit := scoring.MaxAnswers
		if bytes.EqualFold(name, []byte("ask")) {
			limit = scoring.MaxSequences
		}
		if n := jsonscan.Len(list); n > limit {
			return badRequest("%.40s has %d entries, but the maximum per request is %d", name, n, limit)
		}
	}
	return nil
}

// decodeStep decodes a request. Its questions, which are most of one for the next question, are scanned if they can be.
func decodeStep(text []byte) (wire.StepRequest, error) {
	var q struct {
		wire.StepRequest
		Ask json.RawMessage `json:"ask"` // hides that of the request
	}
	err := json.Unmarshal(text, &q)
	if err != nil || q.Ask == nil {
		return q.StepRequest, err
	}
	if all, ok := wire.ScanQuestions(q.Ask); ok {
		q.StepRequest.Ask = all
	} else {
		err = json.Unmarshal(q.Ask, &q.StepRequest.Ask)
	}
	return q.StepRequest, err
}

// readAttempts returns a request's attempts as the networks read them.
func (m *model) readAttempts(q wire.StepRequest) ([]answer, error) {
	switch {
	case q.Student == "" || len(q.Student) > maxStudent:
		return nil, badRequest("student: expected an id of 1 to %d bytes", maxStudent)
	case q.From > 1<<60:
		return nil, badRequest("from: %d is not a position in a log", q.From)
	case q.Recall > q.From:
		return nil, badRequest("recall: %d, but only %d answers precede the position given in the field from", q.Recall, q.From)
	}
	answers := make([]answer, len(q.Attempts))
	for k, a := range q.Attempts {
		answers[k] = m.readAttempt(a)
	}
	return answers, nil
}

// readAttempt returns an attempt as the networks read it.
func (m *model) readAttempt(a wire.StepAttempt) answer {
	read := m.answerOn(a.Skill, a.Item)
	read.elapsed, read.right, read.simultaneous = int32(min(a.Elapsed, math.MaxInt32)), a.Correct, a.Simultaneous
	if value.Clock(a.Answered) {
		read.answered = a.Answered / 1000
		read.asked = read.answered - a.Elapsed
	}
	return read
}

// readQuestions returns questions as answers whose outcome is not known.
func (m *model) readQuestions(all []wire.Question) []answer {
	questions := make([]answer, len(all))
	for k, q := range all {
		questions[k] = m.answerOn(q.Skill, q.Item)
	}
	return questions
}

// answerOn returns a wrong answer on a skill and an item.
func (m *model) answerOn(skill, item string) answer {
	if id, known := m.findSkill(skill); known {
		return answer{skill: int64(id), item: item}
	}
	return answer{skill: unknownNumber(skill), name: skill, item: item}
}
