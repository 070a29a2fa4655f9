package scores_test

import (
	"bytes"
	"testing"

	"cohort/dataplane/format/scores"
)

func TestOmit_KeepsTheBytesOfOtherStudents(t *testing.T) {
	for format := range scores.FormatWithoutProgress + 1 {
		got, _ := scores.Omit(encodePartAs(t, 3, format), erasedStudent("s2"))
		if want := encodePartAs(t, 2, format); !bytes.Equal(got, want) {
			t.Errorf("format %d: part = %q, want %q", format, got, want)
		}
	}
}

func FuzzOmit(f *testing.F) {
	for _, records := range []string{"", "\x06\x04s0\x06\x04s1", "\x06\x04s", "\x01", "\x02\x7e", "\xff"} {
		f.Add([]byte(`{"format":4,"mask":"key"}` + "\n" + records))
	}
	f.Fuzz(func(t *testing.T, part []byte) {
		remaining, _ := scores.Omit(part, erasedStudent("s0"))
		_ = scores.Read(bytes.NewReader(remaining), func(h scores.Header, student string, _ []scores.Skill) error {
			if erasedStudent("s0").FindMasked(h.Mask, student) != "" {
				t.Errorf("part = %q, want no erased student", remaining)
			}
			return nil
		})
	})
}
