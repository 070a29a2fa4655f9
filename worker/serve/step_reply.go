package serve

import (
	"strconv"
	"strings"

	"cohort/coordinator/wire"
)

// appendStepReply encodes a wire.StepReply, with the long fields on lines of their own and the skills in the order of the
// vocabulary.
func (m *model) appendStepReply(b []byte, position uint64, o outcome, questions []answer) []byte {
	b = strconv.AppendUint(append(b, `{"position":`...), position, 10)
	b = m.appendShortFields(b, o, questions)
	b = appendList(b, "\n,\"before\":[", o.before)
	b = appendList(b, "\n,\"after\":[", o.after)
	if b = append(b, "\n,\"p\":{"...); o.omitP {
		o.p, o.more = nil, nil
	}
	for k, v := range o.p {
		if k > 0 {
			b = append(b, ',')
		}
		b = appendP(append(append(b, m.quoted[k]...), ':'), v)
	}
	for _, s := range o.more {
		b = appendP(append(append(append(b, ','), quoteJSON(s.name)...), ':'), s.p)
	}
	b = append(b, '}')
	if len(o.mastery) > 0 {
		b = m.appendMastery(append(b, "\n,\"mastery\":"...), o)
	}
	return append(b, "\n}\n"...)
}

// appendShortFields encodes the fields of a reply that a gateway decodes.
func (m *model) appendShortFields(b []byte, o outcome, questions []answer) []byte {
	if len(o.p) > 0 {
		next := nextSkill(o.p)
		b = append(append(b, `,"next":`...), m.quoted[next]...)
		b = appendP(append(b, `,"next_p":`...), o.p[next])
	}
	b = appendUnknown(appendList(b, `,"asked":[`, o.asked), questions)
	if o.beyond {
		b = append(b, `,"beyond":true`...)
	}
	b = m.appendBeyondSkills(b, o.beyondSkills)
	if o.recalled > 0 {
		b = strconv.AppendUint(append(b, `,"recalled":`...), o.recalled, 10)
	}
	if o.learned > 0 {
		b = strconv.AppendUint(append(b, `,"learned":`...), o.learned, 10)
	}
	if o.uncorrected {
		b = append(b, `,"uncorrected":true`...)
	}
	if o.unknown > 0 {
		b = strconv.AppendInt(append(b, `,"unknown":`...), int64(o.unknown), 10)
	}
	if o.promised > 0 {
		b = strconv.AppendFloat(append(b, `,"mastered_right":`...), o.promised, 'g', -1, 64)
	}
	for k, was := range o.wasMastered {
		open := ","
		if k == 0 {
			open = `,"mastered_before":[`
		}
		b = strconv.AppendBool(append(b, open...), was)
	}
	if len(o.wasMastered) > 0 {
		b = append(b, ']')
	}
	return b
}

// appendList encodes a field with a list of numbers, unless there are none. name is what comes before them.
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

// appendUnknown encodes the places of the questions whose skill the model does not know, unless there are none.
func appendUnknown(b []byte, questions []answer) []byte {
	open := `,"asked_unknown":[`
	for k, q := range questions {
		if q.skill < 0 {
			b = strconv.AppendInt(append(b, open...), int64(k), 10)
			open = ","
		}
	}
	if open == "," {
		b = append(b, ']')
	}
	return b
}

// appendMastery encodes a map of wire.Mastery by skill. A brief reply does not say what moved them.
func (m *model) appendMastery(b []byte, o outcome) []byte {
	open := byte('{')
	for k := range o.mastery {
		s := &o.mastery[k]
		if b, open = append(b, open), ','; s.skill >= 0 {
			b = append(b, m.quoted[s.skill]...)
		} else {
			b = append(b, quoteJSON(s.name)...)
		}
		p, _, _ := strings.Cut(s.text, ",")
		b = append(append(b, ":{"...), p...)
		if k < len(o.mastered) {
			b = append(append(append(b, `,"mastered":"`...), o.mastered[k]...), '"') // a few plain words
			if s.earned && o.mastered[k] != wire.Mastered {
				b = append(b, `,"lapsed":true`...)
			}
		}
		if !o.omitMoves {
			b = append(b, s.text[len(p):]...)
		}
		b = append(b, '}')
	}
	return append(b, '}')
}
