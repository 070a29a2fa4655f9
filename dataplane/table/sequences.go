package table

import (
	"strconv"
	"strings"

	"cohort/dataplane/table/schema"
)

// In the "sequences" layout, each row holds a list of answers. The per-answer columns contain comma-separated lists of
// equal length. Short sequences are padded.

// maxAnswers is an upper bound on the number of answers in a row. Answer k of a row gets the $row value
// row*maxAnswers + k.
const maxAnswers = 1 << 20

// takeSequence splits a row of the "sequences" layout into answers, and passes each answer to r.Row. It skips padding.
// row is the row's 1-based index in the file, and at returns its location.
func (r *Reader) takeSequence(at func() string, row int64, v *schema.Values) error {
	var lists [schema.NumFields][]string
	n, fault := r.splitSequence(v, &lists)
	if fault != nil {
		return r.RejectMalformed(at(), fault)
	}
	for k := range n {
		answer := *v
		for f, list := range lists {
			if list != nil {
				answer[f] = list[k]
			}
		}
		if strings.TrimSpace(answer[schema.FieldCorrect]) == schema.Padding {
			continue
		}
		if r.builtIns[schema.FieldTime] == schema.ColumnRow {
			answer[schema.FieldTime] = strconv.FormatInt(row*maxAnswers+int64(k), 10)
		}
		if err := r.Row(at, &answer); err != nil {
			return err
		}
	}
	return nil
}

// visitElements adapts visit to a column whose cells are lists.
func visitElements(visit func(string) bool) func(string) bool {
	return func(list string) bool {
		for element := range strings.SplitSeq(list, ",") {
			element = strings.Trim(element, `[]"' `)
			if element != schema.Padding && !visit(element) {
				return false
			}
		}
		return true
	}
}

// splitSequence stores the elements of a row's lists in lists, and returns the number of answers. It leaves out the
// fields that have one value for the whole row. It returns a fault if a list differs in length from the list of
// answers.
func (m *Mapper) splitSequence(v *schema.Values, lists *[schema.NumFields][]string) (n int, fault *schema.Fault) {
	n = strings.Count(v[schema.FieldCorrect], ",") + 1
	split := func(text string) []string { return strings.Split(text, ",") }
	if strings.HasPrefix(v[schema.FieldCorrect], "[") && !m.Rules.Before(schema.IdentityRules) {
		split = splitBracketed
	}
	for f := range schema.NumFields {
		text := v[f]
		isFilter := f >= schema.FieldFilter && f < schema.FieldStatement
		if isFilter && strings.Count(text, ",")+1 == n {
			lists[f] = split(text) // a filter column has either one value per answer or one value for the row
		}
		if !schema.IsListed(f) || m.isGap(text) || m.builtIns[f] != "" {
			continue
		}
		lists[f] = split(text)
		if len(lists[f]) != n {
			return 0, m.fault(f, "the list has %d elements, that of %s has %d", len(lists[f]), m.names[schema.FieldCorrect], n)
		}
	}
	return n, nil
}
