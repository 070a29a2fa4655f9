package serve

import (
	"strconv"
	"strings"

	"cohort/coordinator/student/mastery"
	"cohort/worker/model"
)

// reply holds a step's outcome, and the other values that are needed to encode a wire.StepReply.
type reply struct {
	model.Outcome
	omitP       bool // omit the per-skill probabilities (the field "p")
	omitMoves   bool // omit the answers that changed each mastery
	recalled    uint64
	skipped     uint64
	learned     uint64
	uncorrected bool
	timeless    bool
}

// keepLastAnswers shortens the lists that have an element for each answer to their last n elements.
func (o *reply) keepLastAnswers(n int) {
	o.Before = lastOf(o.Before, n)
	o.BeforeUncorrected = lastOf(o.BeforeUncorrected, n)
	o.After = lastOf(o.After, n)
	o.WasMastered = lastOf(o.WasMastered, n)
}

func lastOf[T any](all []T, n int) []T { return all[max(0, len(all)-n):] }

// appendStepReply encodes a wire.StepReply. Each long field gets its own line, so that a gateway can forward it without
// parsing it. The skills are in the order of the vocabulary.
func (m *servedModel) appendStepReply(b []byte, position uint64, o reply, questions []model.Answer) []byte {
	b = strconv.AppendUint(append(b, `{"position":`...), position, 10)
	b = m.appendShortFields(b, o, questions)
	b = appendList(b, "\n,\"before\":[", o.Before)
	b = appendList(b, "\n,\"after\":[", o.After)
	b = append(b, "\n,\"p\":{"...)
	if o.omitP {
		o.P = nil
		o.More = nil
	}
	for k, v := range o.P {
		if k > 0 {
			b = append(b, ',')
		}
		b = appendP(append(append(b, m.quoted[k]...), ':'), v)
	}
	for k, s := range o.More {
		if len(o.P)+k > 0 {
			b = append(b, ',')
		}
		b = appendP(append(append(b, quoteJSON(s.Name)...), ':'), s.P)
	}
	b = append(b, '}')
	if len(o.Mastery) > 0 {
		b = m.appendMastery(append(b, "\n,\"mastery\":"...), o)
	}
	return append(b, "\n}\n"...)
}

// appendShortFields encodes the fields on the reply's first line, which a gateway decodes.
func (m *servedModel) appendShortFields(b []byte, o reply, questions []model.Answer) []byte {
	b = appendList(b, `,"asked":[`, o.Asked)
	if !m.acceptsAnySkill() {
		b = appendUnknown(b, questions)
	}
	b = appendList(b, `,"before_uncorrected":[`, o.BeforeUncorrected)
	if o.Beyond {
		b = append(b, `,"beyond":true`...)
	}
	b = m.appendBeyondSkills(b, o.BeyondSkills)
	if o.timeless {
		b = append(b, `,"timeless":true`...)
	}
	if o.recalled > 0 {
		b = strconv.AppendUint(append(b, `,"recalled":`...), o.recalled, 10)
	}
	if o.skipped > 0 {
		b = strconv.AppendUint(append(b, `,"skipped":`...), o.skipped, 10)
	}
	if o.learned > 0 {
		b = strconv.AppendUint(append(b, `,"learned":`...), o.learned, 10)
	}
	if o.uncorrected {
		b = append(b, `,"uncorrected":true`...)
	}
	if o.Unknown > 0 {
		b = strconv.AppendInt(append(b, `,"unknown":`...), int64(o.Unknown), 10)
	}
	if o.Promised > 0 {
		b = strconv.AppendFloat(append(b, `,"mastered_right":`...), o.Promised, 'g', -1, 64)
	}
	for k, was := range o.WasMastered {
		open := ","
		if k == 0 {
			open = `,"mastered_before":[`
		}
		b = strconv.AppendBool(append(b, open...), was)
	}
	if len(o.WasMastered) > 0 {
		b = append(b, ']')
	}
	return b
}

// appendList encodes a field with a list of numbers, unless the list is empty. name is the JSON text up to and
// including "[".
func appendList[F float32 | float64](b []byte, name string, all []F) []byte {
	if len(all) == 0 {
		return b
	}
	b = append(b, name...)
	for k, v := range all {
		if k > 0 {
			b = append(b, ',')
		}
		b = appendP(b, float32(v))
	}
	return append(b, ']')
}

// appendUnknown encodes the indices of the questions whose skill the model does not know, if there are any.
func appendUnknown(b []byte, questions []model.Answer) []byte {
	open := `,"asked_unknown":[`
	for k, q := range questions {
		if q.Skill < 0 {
			b = strconv.AppendInt(append(b, open...), int64(k), 10)
			open = ","
		}
	}
	if open == "," {
		b = append(b, ']')
	}
	return b
}

// appendMastery encodes the masteries as a JSON object of wire.Mastery values, keyed by skill. If o.omitMoves is set,
// it omits the answers that changed each mastery.
func (m *servedModel) appendMastery(b []byte, o reply) []byte {
	open := byte('{')
	for k, s := range o.Mastery {
		b = append(b, open)
		open = ','
		if s.Skill >= 0 {
			b = append(b, m.quoted[s.Skill]...)
		} else {
			b = append(b, quoteJSON(s.Name)...)
		}
		p, _, _ := strings.Cut(s.Text, ",")
		b = append(append(b, ":{"...), p...)
		j := o.Judged[k] // the strings in j need no JSON escaping
		b = append(append(append(b, `,"status":"`...), j.Status...), '"')
		b = strconv.AppendInt(append(b, `,"answers":`...), int64(s.Verdict.Answers)+int64(s.Verdict.Retries), 10)
		b = strconv.AppendInt(append(b, `,"correct":`...), int64(s.Verdict.Correct)+int64(s.Verdict.CorrectRetries), 10)
		if j.Mastered != "" {
			b = append(append(append(b, `,"mastered":"`...), j.Mastered...), '"')
		}
		if j.Lapsed {
			b = append(b, `,"lapsed":true`...)
		}
		if !o.omitMoves {
			b = append(b, s.Text[len(p):]...)
		}
		b = append(b, '}')
	}
	return append(b, '}')
}

// appendBeyondSkills encodes wire.StepReply.BeyondSkills, unless it is empty.
func (m *servedModel) appendBeyondSkills(b []byte, skills []*mastery.Skill) []byte {
	open := `,"beyond_skills":[`
	for _, s := range skills {
		b = append(b, open...)
		open = ","
		if s.Skill >= 0 {
			b = append(b, m.quoted[s.Skill]...)
		} else {
			b = append(b, quoteJSON(s.Name)...)
		}
	}
	if len(skills) > 0 {
		b = append(b, ']')
	}
	return b
}
