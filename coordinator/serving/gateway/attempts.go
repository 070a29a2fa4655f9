package gateway

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/service"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// recordAttempts handles POST /v1/students/{student}/attempts on the leader. It commits the attempts to the log and
// responds with the model's prediction after the last attempt. If no prediction is available, it responds with status
// 202 and the reason.
func (g *Gateway) recordAttempts(w http.ResponseWriter, r *http.Request) error {
	student, submitted, err := parseAttempts(w, r)
	if err != nil {
		return err
	}
	selected, err := parseStateSelection(r)
	if err != nil {
		return err
	}
	scope, err := g.scopeForAttempts(r.Context(), g.resolveModel(r), student)
	if err != nil {
		return err
	}
	recorded, err := g.Attempts.Record(r.Context(), scope, student, submitted)
	if err != nil {
		return err
	}
	return g.respondToAttempts(w, r, recorded, submitted, selected)
}

// correctAttempt handles PUT /v1/students/{student}/attempts/{id} on the leader. The attempt replaces the recorded
// attempt with the same ID. The response is the same as for recordAttempts.
func (g *Gateway) correctAttempt(w http.ResponseWriter, r *http.Request) error {
	a, err := parseCorrection(w, r)
	if err != nil {
		return err
	}
	selected, err := parseStateSelection(r)
	if err != nil {
		return err
	}
	scope, err := g.scopeForAttempts(r.Context(), g.resolveModel(r), a.Student)
	if err != nil {
		return err
	}
	recorded, err := g.Attempts.Correct(r.Context(), scope, a.Student, a)
	if err != nil {
		return err
	}
	return g.respondToAttempts(w, r, recorded, []wire.Attempt{a}, selected)
}

// respondToAttempts writes the response to a request whose attempts have been committed. The status is 200 with a
// prediction, or 202 with the reason why there is none.
func (g *Gateway) respondToAttempts(
	w http.ResponseWriter, r *http.Request, recorded *attempts.Recorded, submitted []wire.Attempt, selected selection,
) error {
	if recorded.NamesSender {
		service.NoteCommitted(r.Context())
	}
	reply := wire.AttemptsReply{Student: recorded.Student, Accepted: len(submitted)}
	for k := range submitted {
		if g.Attempts.HasWrongClock(&submitted[k]) {
			reply.WrongClock = append(reply.WrongClock, submitted[k].ID)
		}
	}

	status := http.StatusOK
	response, predictErr := g.assessAttempts(r.Context(), g.resolveModel(r), recorded, selected, &reply)
	if predictErr != nil {
		if lost := context.Cause(r.Context()); lost != nil {
			return lost // leadership was lost; the client retries on the next leader, which deduplicates the attempts
		}
		reply.Why = predictErr.Error()
		status = http.StatusAccepted
	}
	if response.timeline != nil {
		reply.Warning = response.timeline.warning
	}
	reply.Stuck = selected.stuckSkills(response)
	if err := selected.addProgress(response); err != nil {
		return err
	}
	reply.Progress = response.progress

	g.markDegraded(w)
	if reply.Model != nil {
		setVersionHeaders(w, reply.Model.Name, reply.Model.Version)
	}
	return response.writeWith(w, status, reply)
}

// assessAttempts calls predict in the student's turn, and counts the learning outcomes. The attempts are stored, so it always
// returns a response. The error only explains why the response has no prediction.
func (g *Gateway) assessAttempts(
	ctx context.Context, name string, recorded *attempts.Recorded, selected selection, reply *wire.AttemptsReply,
) (*modelResponse, error) {
	endTurn, err := g.turns.take(ctx, recorded.Student)
	if err != nil {
		return &modelResponse{}, err
	}
	defer endTurn()
	response, predictErr := g.predict(ctx, name, recorded, selected, reply)
	if predictErr != nil {
		response, err = g.assessWithoutModel(ctx, name, recorded, time.Time{})
		if err != nil {
			response = &modelResponse{}
		}
	}
	g.countLearning(response)
	return response, predictErr
}

// sealAttempts handles POST /v1/attempts/seal. It moves the log's newest attempts into segments, and returns the
// segments that have attempts after the requested sequence number.
func (g *Gateway) sealAttempts(r *http.Request) (wire.SealReply, error) {
	after := uint64(0)
	if text := r.URL.Query().Get("after"); text != "" {
		var err error
		if after, err = strconv.ParseUint(text, 10, 64); err != nil {
			return wire.SealReply{}, invalidRequest("parameter \"after\" must be a position in the attempt log: a non-negative integer")
		}
	}
	if err := g.Attempts.Seal(r.Context()); err != nil {
		return wire.SealReply{}, err
	}
	return wire.SealReply{Segments: g.State.Read().AttemptSegments(after)}, nil
}

func (g *Gateway) logStatus(*http.Request) (wire.AttemptLog, error) {
	return g.State.Read().AttemptLog(), nil
}
