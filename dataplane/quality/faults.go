package quality

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cohort/dataplane/lake"
	"cohort/dataplane/phrase"
)

// rejectCounts counts the rejects of an extraction by column and kind.
type rejectCounts struct {
	empty map[string]int64 // number of missing values, by column
	wrong map[string]int64 // number of invalid values, by column
	kinds map[rejectKind]int64
	n     int64
}

// rejectKind groups similar rejects. It holds their column, and their reason without the quoted value.
type rejectKind struct{ column, text string }

// maxKinds is the maximum number of kinds that are counted separately. A source may give a different reason for every
// row.
const maxKinds = 1000

func newRejectCounts() rejectCounts {
	return rejectCounts{empty: map[string]int64{}, wrong: map[string]int64{}, kinds: map[rejectKind]int64{}}
}

func (f *rejectCounts) add(r lake.Reject) {
	f.n++
	if phrase.MeansNoValue(r.Reason) {
		f.empty[r.Column]++
	} else {
		f.wrong[r.Column]++
	}
	k := rejectKind{r.Column, withoutValue(r.Reason)}
	if _, known := f.kinds[k]; !known && len(f.kinds) >= maxKinds {
		k.text = "other reasons"
	}
	f.kinds[k]++
}

// withoutValue replaces the quoted value at the start of a reason with a placeholder, so that equal errors are counted
// together.
func withoutValue(reason string) string {
	if !strings.HasPrefix(reason, `"`) {
		return reason
	}
	for k := 1; k < len(reason); k++ {
		switch reason[k] {
		case '\\':
			k++
		case '"':
			if k == 1 {
				return "an empty value" + reason[2:]
			}
			return "the value" + reason[k+1:]
		}
	}
	return reason
}

// mostFrequent returns the most frequent kind of error, and its number of rows.
func (f *rejectCounts) mostFrequent() (text string, rows int64) {
	all := slices.SortedFunc(maps.Keys(f.kinds), func(a, b rejectKind) int {
		return cmp.Or(cmp.Compare(f.kinds[b], f.kinds[a]), cmp.Compare(a.column, b.column), cmp.Compare(a.text, b.text))
	})
	if len(all) == 0 {
		return "", 0
	}
	k := all[0]
	if k.column == "" {
		return k.text, f.kinds[k]
	}
	return k.column + ": " + k.text, f.kinds[k]
}
