package jobfile_test

import (
	"testing"

	"cohort/coordinator/jobfile"
)

func TestParseSpec_KeepsMeaningOfEmptyWrong(t *testing.T) {
	t.Parallel()
	const head = "name: n\nkind: import\n"
	for keys, want := range map[string]bool{
		`equals: key, wrong: ""`:            true,
		`equals: key`:                       false,
		`equals: key, wrong: null`:          false,
		`equals: key, right: "", wrong: ""`: false, // as in stored job files
		`wrong: ""`:                         false,
	} {
		check := func(text string, err error) jobfile.Spec {
			if err != nil {
				t.Fatal(err)
			}
			spec, err := jobfile.ParseSpec("job.yaml", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			if got := spec.Data.Columns.Correct.EmptyIsWrong; got != want {
				t.Errorf("EmptyIsWrong = %t, want %t for:\n%s", got, want, text)
			}
			return spec
		}
		spec := check(head+"data: {events: a.csv, columns: {correct: {column: given, "+keys+"}}}", nil)
		check(spec.Text())
		section, err := spec.Data.Section()
		check(head+section, err)
	}
}
