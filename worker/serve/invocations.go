package serve

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/serving/scoring"
)

// handleInvocations responds with P(correct) of each skill after each sequence of the request.
func (r *Replica) handleInvocations(w http.ResponseWriter, req *http.Request) {
	r.onRequest()
	ctx, cancel := context.WithTimeout(req.Context(), r.timeout)
	defer cancel()
	out, err := r.predict(ctx, w, req)
	if err != nil {
		r.writeFailure(w, err)
		return
	}
	writeJSON(w, http.StatusOK, out)
}

// predict parses a request, runs the model on its sequences and returns the encoded response.
func (r *Replica) predict(ctx context.Context, w http.ResponseWriter, req *http.Request) ([]byte, error) {
	if r.model.acceptsAnySkill() {
		return nil, badRequest("version %d of model %s is the starter model, which has no list of skills to predict: "+
			"use the student API until a trained model is deployed", r.model.version, r.model.name)
	}
	kind, err := contentType(req)
	if err != nil {
		return nil, err
	}
	text, err := readBody(w, req)
	if err != nil {
		return nil, err
	}
	if _, err := scoring.Inspect(kind, text); err != nil {
		return nil, badRequest("%v", err)
	}
	text = scoring.TrimBOM(text)
	var q query
	m := *r.model
	m.unknownAt = new(string)
	if kind == "text/csv" {
		q.rows, err = m.parseCSV(text)
	} else {
		q, err = m.parseJSON(text)
	}
	if err != nil {
		return nil, err
	}
	unknown, err := m.unknownSkills(q.rows)
	if err != nil {
		return nil, err
	}
	q.unknown = append(q.unknown, unknown...)
	zone, err := q.readDate(req.URL.Query(), time.Now())
	if err != nil {
		return nil, err
	}
	sequences := m.orderedSequences(&q, zone)
	start := r.work.start()
	p, err := m.AfterEach(ctx, sequences, q.at, len(text) > largeBody)
	if err != nil {
		return nil, err
	}
	answers := 0
	for _, sequence := range sequences {
		answers += len(sequence)
	}
	reportQueueTime(w, req, r.work.finish(start, answers))
	return m.predictions(p, q), nil
}

// query is a parsed request of MLflow's scoring protocol.
type query struct {
	rows   []history
	skills []int // indices of the skills to return, or unknownSkill; nil means all
	named  bool  // return an object keyed by skill name for each sequence, instead of a list

	date, zone string // params.at and params.zone
	at         int64  // time to predict for, in Unix milliseconds; 0 means right after each sequence

	unknown  []string // names of skills that the model does not know
	warnings warnings
}

// unknownSkill is the index of a requested skill that the model does not know. In the response, a list has null for
// such a skill, and an object omits it.
const unknownSkill = -1

// unknownSkills returns the names of up to 100 skills that the model does not know. It returns an error if the model
// knows none of the request's skills.
func (m *servedModel) unknownSkills(rows []history) (names []string, err error) {
	const maxNames = 100
	known := false
	seen := map[string]bool{}
	for _, row := range rows {
		for _, a := range row.answers {
			known = known || a.Skill >= 0
			if a.Skill < 0 && !seen[a.Name] && len(names) < maxNames {
				seen[a.Name] = true
				names = append(names, a.Name)
			}
		}
	}
	if !known && len(names) > 0 {
		return nil, m.unknownSkillError(*m.unknownAt, names[0])
	}
	return names, nil
}

// predictions encodes the response. rows has P(correct) of each skill after each sequence. For each sequence, the
// response has an object keyed by skill name, or a list in the order of q.skills or the vocabulary.
func (m *servedModel) predictions(rows [][]float32, q query) []byte {
	if q.skills == nil {
		q.skills = make([]int, len(m.skills))
		for k := range q.skills {
			q.skills[k] = k
		}
	}
	open := byte('[')
	end := byte(']')
	if q.named {
		open = '{'
		end = '}'
	}
	b := append(make([]byte, 0, 32+len(rows)*len(q.skills)*12), `{"predictions": [`...)
	for row, p := range rows {
		if row > 0 {
			b = append(b, ", "...)
		}
		b = append(b, open)
		between := ""
		for _, k := range q.skills {
			switch {
			case k == unknownSkill && q.named:
				continue
			case k == unknownSkill:
				b = append(append(b, between...), "null"...)
			case q.named:
				b = appendP(append(append(append(b, between...), m.quoted[k]...), ": "...), p[k])
			default:
				b = appendP(append(b, between...), p[k])
			}
			between = ", "
		}
		b = append(b, end)
	}
	b = append(b, ']')
	b = appendStrings(b, "unknown", q.unknown)
	b = appendStrings(b, "warnings", q.warnings.messages(len(rows)))
	return append(b, "}\n"...)
}

// appendStrings appends a field with a list of strings to an object, unless the list is empty.
func appendStrings(b []byte, field string, list []string) []byte {
	if len(list) == 0 {
		return b
	}
	before := `, "` + field + `": [`
	for _, text := range list {
		b = append(append(b, before...), quoteJSON(text)...)
		before = ", "
	}
	return append(b, ']')
}

// appendP appends a probability with the fewest digits that round-trip as a float32.
func appendP(b []byte, p float32) []byte { return strconv.AppendFloat(b, float64(p), 'g', -1, 32) }
