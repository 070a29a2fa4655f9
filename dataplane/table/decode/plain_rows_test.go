package decode_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// Quotes around a row's first field do not change the row, but keep it off the fast path.
func FuzzPlainRows_AgreeWithQuotedRows(f *testing.F) {
	f.Add("1,x,a,1\n2,x,,0\nTotal,x,b,1\nAverage,,,0\n,mean,,1\n,,,\n3,x,c\n4,x,d,1,\n5,x,e,1,f\n6,x,a cell of more than 16 bytes,0")
	f.Add("Ann,x,a,1\n7,x,sixteen bytes ok,0\nMedia,x,a,1\nuser,note,skill,correct\ncorrect,skill,user,note\n1,a,8,x\n0,b,9,x")
	f.Add("1,x,a,1\nMedia,x,a,1\n2,x,b,true")
	f.Fuzz(func(t *testing.T, rows string) {
		if strings.ContainsFunc(rows, func(r rune) bool { return r != '\n' && (r < ' ' || r > '~' || strings.ContainsRune(`"\;|`, r)) }) {
			return
		}
		read := func(quote string) (all []string) {
			var text strings.Builder
			text.WriteString("user,note,skill,correct\n")
			for row := range strings.SplitSeq(rows, "\n") {
				if first, rest, ok := strings.Cut(row, ","); ok {
					text.WriteString(quote + first + quote + "," + rest + "\n")
				}
			}
			names := [schema.NumFields]string{schema.FieldStudent: "user", schema.FieldSkill: "skill", schema.FieldCorrect: "correct"}
			_, err := decode.Batches(t.Context(), []decode.File{tabletest.TextFile("log.csv", text.String())}, names, false, func(b *decode.Batch) error {
				for k := range b.N {
					var v schema.Values
					b.Values(k, &v)
					all = append(all, fmt.Sprintf("%s: %q, %q, %v", b.Place(k), v, b.Left[k], b.Faults[k]))
				}
				return nil
			})
			return append(all, fmt.Sprint(err))
		}
		if d := cmp.Diff(read(`"`), read("")); d != "" {
			t.Errorf("-quoted +plain:\n%s", d)
		}
	})
}
