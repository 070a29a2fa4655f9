package scores_test

import (
	"bytes"
	"testing"

	"cohort/dataplane/format/scores"
)

func TestOmit_KeepsTheBytesOfOtherStudents(t *testing.T) {
	parts := [][]byte{encodePart(t, 3)}
	for format := 1; format <= scores.FormatWithoutProgress; format++ {
		parts = append(parts, readStoredPart(t, format))
	}
	for _, part := range parts {
		header := bytes.IndexByte(part, '\n') + 1
		record := (len(part) - header) / 3 // all students' records have the same length
		want := bytes.Clone(part[:len(part)-record])
		if got, _ := scores.Omit(part, erasedStudent("s2")); !bytes.Equal(got, want) {
			t.Errorf("part = %q, want %q", got, want)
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
