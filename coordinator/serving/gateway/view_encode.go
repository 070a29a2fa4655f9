package gateway

import (
	"encoding/json"
	"strconv"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// appendView encodes a view with all that the model says, and with a page of answers as its history. The first of these is at the
// place view.Older. The history is written here, since encoding/json takes as long for it as the model for all skills.
func (a *modelAnswer) appendView(b []byte, view *wire.StudentView, page []attempts.Answer) ([]byte, error) {
	short, err := json.Marshal(struct {
		*wire.StudentView
		History any `json:"history,omitempty"` // hides that of the view
	}{StudentView: view})
	if err != nil {
		return nil, err
	}
	b = append(append(b, short[:len(short)-1]...), `,"history":[`...)
	for k := len(page) - 1; k >= 0; k-- {
		if b = a.appendAnswer(b, view.Older+uint64(k), &page[k]); k > 0 {
			b = append(b, ',')
		}
	}
	return a.closeObject(append(b, ']')), nil
}

// appendAnswer encodes the answer at a place as a wire.StudentAnswer, with what the model said around it.
func (a *modelAnswer) appendAnswer(b []byte, at uint64, one *attempts.Answer) []byte {
	b = strconv.AppendUint(append(b, `{"at":`...), at, 10)
	b = appendString(append(b, `,"skill":`...), one.Skill)
	if one.Item != "" {
		b = appendString(append(b, `,"item":`...), one.Item)
	}
	b = strconv.AppendBool(append(b, `,"correct":`...), one.Correct)
	b = strconv.AppendInt(append(b, `,"time_us":`...), one.Time, 10)
	if one.Elapsed != 0 {
		b = strconv.AppendInt(append(b, `,"elapsed_ms":`...), one.Elapsed, 10)
	}
	if at >= a.from {
		if p := a.Before.text(at - a.from); p != nil {
			b = append(append(b, `,"p":`...), p...)
		}
		if p := a.After.text(at - a.from); p != nil {
			b = append(append(b, `,"mastery":`...), p...)
		}
	}
	if _, logged := a.seen.attemptAt(at); !logged {
		b = append(b, `,"source":"`+wire.SourceData+`"`...)
	}
	return append(b, '}')
}

// appendString encodes a text as encoding/json does.
func appendString(b []byte, s string) []byte {
	for k := range len(s) {
		if c := s[k]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			quoted, _ := json.Marshal(s) // a string can always be encoded
			return append(b, quoted...)
		}
	}
	return append(append(append(b, '"'), s...), '"')
}
