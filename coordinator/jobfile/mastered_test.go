package jobfile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

func TestParseSpec_ChecksMasteryTarget(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ file, set, want string }{
		{repetitive, "mastered.right=0.5", ""},
		{repetitive, "mastered.right=0.999", ""},
		{repetitive, "mastered.right=1", "mastered.right is 1; it must be a fraction"},
		{repetitive, "mastered.right=0.49", "mastered.right is 0.49; it must be a fraction"},
		{repetitive, "mastered.right=85", "mastered.right is 85"},
		{repetitive, "mastered={}", "mastered.right is missing"},
		{repetitive, "mastered.rihgt=0.8", `did you mean "right"?`},
		{small, "mastered.right=0.85", "kind dkt, which does not estimate skill mastery"},
	} {
		s, err := jobfile.ParseSpec("job.yaml", []byte(c.file), c.set)
		if c.want != "" {
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %v, want %q", c.set, err, c.want)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := s.Text()
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(s, parse(t, text)); diff != "" || s.Mastered.Right == 0 {
			t.Error(diff)
		}
	}
}

// Without a mastered section, Text must write the same file as older releases, so that the file's hash stays the same.
func TestText_OmitsUnsetMasteredSection(t *testing.T) {
	t.Parallel()
	s := parse(t, repetitive)
	text, err := s.Text()
	if err != nil {
		t.Fatal(err)
	}
	if settings, err := s.Settings(); err != nil || strings.Contains(text, "mastered") || settings["mastered.right"] != nil {
		t.Errorf("%v, %v: %s", settings, err, text)
	}
}
