package expand

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/featurelevel"
)

func TestCheckFeatureLevel_GatesFirstTryAndOptions(t *testing.T) {
	for _, key := range []string{"first_try: true", "first_try: new", "options: 4", "options: n"} {
		spec, err := jobfile.ParseSpec("job.yaml", []byte("name: a\nkind: import\ndata: {events: a.csv, columns: {"+key+"}}"))
		if err != nil {
			t.Fatal(err)
		}
		before := checkFeatureLevel(spec, featurelevel.MappedDetails-1)
		if after := checkFeatureLevel(spec, featurelevel.MappedDetails); before == nil || after != nil {
			t.Errorf("%s: got %v and %v, want an error only before the upgrade", key, before, after)
		}
	}
}

func TestCheckFeatureLevel_GatesEmptyWrongAndQuotedTables(t *testing.T) {
	for _, section := range []string{
		`data: {events: a.csv, columns: {correct: {column: given, equals: key, wrong: ""}}}`,
		`source: {kind: postgres, postgres: {url: "env:URL", table: '"Attempt"'}}`,
	} {
		spec, err := jobfile.ParseSpec("job.yaml", []byte("name: a\nkind: features\n"+section))
		if err != nil {
			t.Fatal(err)
		}
		if checkFeatureLevel(spec, featurelevel.UniformSources-1) == nil {
			t.Errorf("%s: got no error before the upgrade, want an error", section)
		}
		if err := checkFeatureLevel(spec, featurelevel.UniformSources); err != nil {
			t.Errorf("%s: got %v after the upgrade, want no error", section, err)
		}
	}
}

func TestCheckFeatureLevel_GatesSeveralWrongValues(t *testing.T) {
	const text = "name: a\nkind: import\ndata: {events: a.csv, columns: {correct: {column: verdict, right: AC, wrong: [WA, RE]}}}"
	spec, err := jobfile.ParseSpec("job.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if checkFeatureLevel(spec, featurelevel.WrongValues-1) == nil {
		t.Error("got no error before the upgrade, want an error")
	}
	if err := checkFeatureLevel(spec, featurelevel.WrongValues); err != nil {
		t.Errorf("got %v after the upgrade, want no error", err)
	}
}
