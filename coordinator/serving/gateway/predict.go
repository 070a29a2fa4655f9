package gateway

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// maxFirstAttempts limits the attempts that predict sends to a replica unasked. If there are more, it sends only the
// last attempt, and the replica responds with the position from which it needs the history.
const maxFirstAttempts = 1000

// predict asks the model for its prediction after the last recorded attempt, and adds the prediction to reply. The
// caller takes the per-skill fields from the returned response. An error explains why there is no prediction. predict
// also passes the new attempts to the live statistics, the shadow comparison and the cache of served predictions.
//
// The prediction depends only on the student's history up to that attempt, so a retried request gets the same
// prediction.
func (g *Gateway) predict(
	ctx context.Context, name string, recorded *attempts.Recorded, selected selection, reply *wire.AttemptsReply,
) (*modelResponse, error) {
	query := selected.stepQuery()
	query.checksSkills = true
	query.alsoUncorrected = true
	response, err := g.askModel(ctx, name, recorded, firstPositionToSend, query)
	if err != nil {
		return nil, err
	}

	reply.Unknown, err = response.unknownSkills(recorded.Skills)
	if err != nil {
		return nil, err
	}
	if response.Unknown > 0 && len(reply.Unknown) > 0 {
		reply.Why = fmt.Sprintf("the model does not know skill %q: the attempt is stored but does not affect predictions", reply.Unknown[0])
	}
	if err := selected.narrow(response, g.keepsRequestOrder(name)); err != nil {
		return nil, err
	}
	reply.Model = &response.model
	reply.Next = response.next
	reply.BeyondSkills = response.BeyondSkills

	g.countOutcomes(response)
	g.queueShadow(response)
	g.served.keep(response)
	return response, nil
}

// firstPositionToSend returns the position of the first answer that predict sends to a replica. That is the position of
// the request's first attempt, or of the last answer if more than maxFirstAttempts attempts would be sent.
func firstPositionToSend(t *timeline) uint64 {
	newAttempts := t.End - t.From
	if newAttempts > maxFirstAttempts {
		return t.end() - min(t.end(), 1) // only the last answer
	}
	return t.joined.FirstPositionFrom(t.From)
}

// modelResponse is a model's response about one student.
type modelResponse struct {
	stepReply
	model    wire.ServedModel
	timeline *timeline // the student's answers as the version sees them
	from     uint64    // timeline position of the first answer that the response covers

	student  *advice.Student       // nil unless stepQuery.needsStudent was set
	outcomes learningOutcomes      // of the request's new attempts; zero if student is nil
	now      int64                 // time of the questions in Unix milliseconds; 0 means just after the last answer
	next     *wire.Advice          // nil if no skill is recommended
	progress *wire.StudentProgress // see selection.addProgress
}

// stepQuery specifies what a replica should predict after a student's answers, in addition to P(correct) for each
// skill.
type stepQuery struct {
	questions []wire.Question
	at        time.Time // when the questions will be asked; zero means immediately after the last answer
	planned   bool      // see wire.StepRequest

	brief           bool     // see wire.StepRequest
	omitP           bool     // see wire.StepRequest
	unfinished      []string // see wire.StepRequest
	masteries       []string // see wire.StepRequest
	learned         string   // see wire.StepRequest
	uncorrected     bool     // see wire.StepRequest
	alsoUncorrected bool     // see wire.StepRequest

	needsNext       bool // the caller needs modelResponse.next, chosen among all skills; it requires needsStudent
	needsStudent    bool // the caller needs modelResponse.student
	recall          bool // the replica has probably seen the answers, so they are sent only on a cache miss
	failIfOvertaken bool // if the replica has newer answers, return errOvertaken instead of replaying the history
	// checksSkills is true if the caller will call unknownSkills on the response. If the version's manifest is not
	// available, unknownSkills needs P(correct) for every skill.
	checksSkills bool

	stateKey string // if not empty, it replaces timeline.stateKey
}

// forRepetition returns the query for a latencySample. Its state key is new, so every replica has to replay the history, and
// no version profits from a warmer cache. The student is not traced, because that would change the gateway's cache.
func (q stepQuery) forRepetition() stepQuery {
	q.stateKey = scoring.UncachedPrefix + rand.Text()
	q.needsStudent = false
	q.needsNext = false
	return q
}

// request converts q to a wire.StepRequest. It leaves the student and the answers unset.
func (q stepQuery) request() (r wire.StepRequest) {
	r.Brief = q.brief
	r.Masteries = q.masteries
	r.Learned = q.learned
	r.Uncorrected = q.uncorrected
	r.OmitP = q.omitP
	r.OmitNext = true
	r.Unfinished = q.unfinished
	r.AlsoUncorrected = q.alsoUncorrected
	r.Ask = q.questions
	r.Planned = q.planned
	if !q.at.IsZero() {
		r.At = q.at.UnixMilli()
	}
	return r
}

// errOvertaken means that a student has answered again since the history was read.
var errOvertaken = errors.New("a replica has already seen newer answers from this student")

// askAbout wraps askModel for read-only requests. If the student has answered again since the history was read, the
// replica's cached state is too new, and it would have to replay all answers. In that case askAbout reads the history
// again and retries once.
func (g *Gateway) askAbout(
	ctx context.Context, name string, history *attempts.Recorded, from func(*timeline) uint64, query stepQuery,
) (*modelResponse, error) {
	query.recall = true
	query.failIfOvertaken = true
	response, err := g.askModel(ctx, name, history, from, query)
	if !errors.Is(err, errOvertaken) {
		return response, err
	}

	history, err = g.Attempts.HistoryOf(ctx, history.Scope(), history.Student)
	if err != nil {
		return nil, &finalError{err}
	}
	query.failIfOvertaken = false
	return g.askModel(ctx, name, history, from, query)
}

// askState returns the selected parts of a student's knowledge state at the given time. See askModel for the parameter
// named from.
func (g *Gateway) askState(
	ctx context.Context, name string, history *attempts.Recorded, from func(*timeline) uint64, at time.Time, selected selection,
) (*modelResponse, error) {
	query := selected.stepQuery()
	query.at = at
	query.planned = true
	response, err := g.askAbout(ctx, name, history, from, query)
	if err != nil {
		return nil, err
	}
	err = selected.narrow(response, g.keepsRequestOrder(name))
	return response, err
}

// askModel sends a student's answers and the questions to a replica of the named model, or of the default model if name
// is empty. It calls from to get the position of the first answer to send, because positions differ between model
// versions.
func (g *Gateway) askModel(
	ctx context.Context, name string, recorded *attempts.Recorded, from func(*timeline) uint64, query stepQuery,
) (*modelResponse, error) {
	m, err := g.find(name)
	if err != nil {
		return nil, err
	}

	order := func(m *model) []*replica { return m.byStudent(recorded.Student) }
	search := replicaSearch{
		g:          g,
		name:       m.name,
		retryLimit: retryTime,
		hedgeDelay: studentHedgeDelay,
		candidates: func() []*replica { return g.candidates(m.name, order) },
		prepare: func(ctx context.Context, r *replica) (sendRequest, error) {
			return g.prepareStep(ctx, m.name, r, recorded, from, query)
		},
		repeat: func(ctx context.Context, r *replica) (sendRequest, error) {
			return g.prepareStep(ctx, m.name, r, recorded, from, query.forRepetition())
		},
	}
	response, responder, err := search.run(ctx)
	switch {
	case err != nil:
		return nil, err
	case response.status == http.StatusConflict:
		return nil, errOvertaken
	case response.status != http.StatusOK:
		return nil, fmt.Errorf("the model could not make a prediction: %s", errorMessage(response))
	}

	decoded := response.decoded
	decoded.model = wire.ServedModel{Name: m.name, Version: responder.version, Learned: decoded.Learned}
	return decoded, nil
}

// prepareStep builds the student's timeline for a replica's version, and returns the function that sends the step to that
// replica. It changes only its own copy of query, because requests to several versions may run concurrently.
func (g *Gateway) prepareStep(
	ctx context.Context, name string, r *replica, recorded *attempts.Recorded, from func(*timeline) uint64, query stepQuery,
) (sendRequest, error) {
	seen, err := g.timelineOf(ctx, name, r.version, recorded)
	if err != nil {
		return nil, err
	}

	query.learned = g.itemStatsHash(name, r.version)
	if query.checksSkills && seen.Scope().Skills() == nil { // without the manifest, the check needs P(correct) for every skill
		query.omitP = false
		query.brief = false
	}
	var student *advice.Student
	var outcomes learningOutcomes
	if query.needsStudent {
		student, outcomes, err = g.traceStudent(r.version, true, seen)
		if err != nil {
			return nil, err
		}
		wantsMastery := query.masteries == nil || len(query.masteries) > 0
		if wantsMastery && seen.Scope().ConfirmsProgress() {
			query.unfinished = student.Record().Unfinished()
		}
	}
	query.questions = inputQuestions(seen.Scope(), query.questions)

	send := func(ctx context.Context) (*replicaResponse, error) {
		response, err := g.requestAdvisedStep(ctx, r, seen, from(seen), query, student)
		if err == nil && response.decoded != nil {
			response.decoded.outcomes = outcomes
		}
		return response, err
	}
	return send, nil
}

// inputQuestions returns questions as a version's network reads them, with one skill each.
func inputQuestions(scope *attempts.Scope, questions []wire.Question) []wire.Question {
	if !slices.ContainsFunc(questions, func(q wire.Question) bool { return q.Skills != "" }) {
		return questions
	}
	inputs := slices.Clone(questions)
	for k, q := range inputs {
		if q.Skills != "" {
			inputs[k] = wire.Question{Skill: scope.InputSkill(q.Skill, q.Skills), Item: q.Item}
		}
	}
	return inputs
}

// requestAdvisedStep calls requestStep, and adds student and the recommended skill to the response. student may be nil.
// The policy chooses the skill before the step, and the replica only predicts its P(correct).
func (g *Gateway) requestAdvisedStep(
	ctx context.Context, r *replica, seen *timeline, begin uint64, query stepQuery, student *advice.Student,
) (*replicaResponse, error) {
	now := query.request().At
	var next *wire.Advice
	if query.needsNext {
		next = student.Recommend(seen.Scope().ReportsMastery(), now)
	}
	nextIndex := len(query.questions)
	if next != nil {
		query.questions = append(slices.Clip(query.questions), wire.Question{Skill: next.Skill})
	}
	response, err := g.requestStep(ctx, r, seen, begin, query)
	if err != nil || response.decoded == nil {
		return response, err
	}

	decoded := response.decoded
	decoded.student = student
	decoded.now = now
	if next != nil && decoded.Asked[nextIndex] >= 0 {
		next.P = decoded.Asked[nextIndex]
		decoded.next = next
	}
	return response, nil
}

// errorMessage returns the message of a replica's error response, or the text of its HTTP status if it has none.
func errorMessage(response *replicaResponse) string {
	var body struct {
		Message string `json:"message"`
	}
	if err := json.Unmarshal(response.body, &body); err != nil || body.Message == "" {
		return http.StatusText(response.status)
	}
	return body.Message
}

// unknownSkills filters skills down to the distinct names that the model does not know. It returns nil if neither the
// manifest nor the response lists the model's skills.
func (a *modelResponse) unknownSkills(skills []string) (unknown []string, err error) {
	known := a.timeline.Scope().Skills()
	if known == nil { // the manifest is not available, so use the skills that the reply has predictions for
		p, err := decodeBySkill[float64](a.P)
		if err != nil || len(p) == 0 {
			return nil, err
		}
		known = attempts.NewSkills(slices.Collect(maps.Keys(p)))
	}
	for _, skill := range skills {
		if !known.Accepts(skill) && !slices.Contains(unknown, skill) {
			unknown = append(unknown, skill)
		}
	}
	return unknown, nil
}

// countOutcomes adds the prediction and the outcome of each new attempt to the live statistics.
func (g *Gateway) countOutcomes(response *modelResponse) {
	seen := response.timeline
	for k := range uint64(len(response.Before)) {
		place, isAttempt := seen.joined.AttemptAt(response.from + k)
		correct, isNew := seen.Fresh[place]
		p := response.Before.value(k)
		if isAttempt && isNew && p >= 0 {
			g.meters.get(response.model.Name, response.model.Version).addAnswer(p, correct)
		}
	}
}
