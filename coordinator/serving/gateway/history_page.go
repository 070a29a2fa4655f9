package gateway

import (
	"math"
	"net/http"
	"strconv"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// writeView adds a page of the student's history and the model's per-skill fields to view, and writes it.
func (g *Gateway) writeView(w http.ResponseWriter, view *wire.StudentView, response *modelResponse, page historyPage) error {
	seen := response.timeline
	begin, end := page.bounds(seen)
	answers, err := seen.sincePreviousSubmission(begin, end)
	if err != nil {
		return err
	}
	preceding := len(answers) - int(end-begin)
	history := response.history(begin, answers[preceding:])
	forEachRetry(answers, preceding, func(k int) { history[len(history)-1-k].Retry = true })
	view.Answers = seen.end()
	view.FromData = seen.joined.FromData()
	view.Excluded = seen.joined.Omitted()
	view.Older = begin
	view.Warning = seen.warning

	g.markDegraded(w)
	type viewWithHistory struct {
		*wire.StudentView
		History []wire.StudentAnswer `json:"history"` // shadows StudentView.History, so that the history follows the short fields
	}
	return response.writeWith(w, http.StatusOK, viewWithHistory{StudentView: view, History: history})
}

// historyPage selects the last limit answers before a position.
type historyPage struct {
	before uint64
	limit  uint64
}

// parseHistoryPage returns the page for the query parameter "before". The page is empty if the history is not selected.
func parseHistoryPage(before string, limit int, selected selection) (page historyPage, err error) {
	page = historyPage{before: math.MaxUint64, limit: uint64(limit)}
	if before != "" {
		page.before, err = strconv.ParseUint(before, 10, 64)
		if err != nil {
			return page, invalidRequest("parameter \"before\" must be the position of an answer: a non-negative integer")
		}
	}
	if !selected.has(wire.FieldHistory) {
		return historyPage{before: math.MaxUint64, limit: 0}, nil
	}
	return page, nil
}

// bounds returns the positions [begin, end) of the page in a timeline.
func (p historyPage) bounds(t *timeline) (begin, end uint64) {
	end = min(t.end(), p.before)
	return end - min(end, p.limit), end
}

// predictFrom returns the position from which the replica must return a prediction and a mastery for each answer. That
// is normally the start of the page. For a page far back in the history, the replica would have to replay too many
// answers. The result is then the end of the timeline, so the page gets no predictions.
func (p historyPage) predictFrom(t *timeline) uint64 {
	begin, _ := p.bounds(t)
	if t.end()-begin > max(p.limit, maxFirstAttempts) {
		return t.end()
	}
	return begin
}

// history converts a page of answers to the API's type, newest first. begin is the position of page[0]. It adds the
// prediction before each answer and the mastery after it.
func (a *modelResponse) history(begin uint64, page []attempts.Answer) []wire.StudentAnswer {
	entries := make([]wire.StudentAnswer, len(page))
	storage := make([]float64, 2*len(page)) // one allocation for the P and Mastery pointers of all entries
	for k := range page {
		position := begin + uint64(k)
		answer := &page[k]
		entry := &entries[len(page)-1-k]
		*entry = wire.StudentAnswer{
			At:      position,
			Skill:   answer.Skill,
			Item:    answer.Item,
			Correct: answer.Correct,
			Time:    answer.Time,
			Elapsed: answer.Elapsed,

			ID:       answer.ID,
			Skills:   answer.Skills,
			Options:  int(answer.Options),
			FirstTry: answer.FirstTry,
		}
		if position >= a.from { // the response has no predictions for earlier answers
			index := position - a.from
			entry.P = a.Before.load(index, &storage[2*k])
			entry.Mastery = a.After.load(index, &storage[2*k+1])
		}
		if _, isAttempt := a.timeline.joined.AttemptAt(position); !isAttempt {
			entry.Source = wire.SourceData
		}
	}
	return entries
}
