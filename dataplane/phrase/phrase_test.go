package phrase

import (
	"regexp"
	"testing"
)

// Old results and nodes of the previous release have these texts. To change what users read, use package reword.
func TestTemplate_WritesAndRecognizesStoredTexts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		template Template
		args     []any
		stored   string
	}{
		{Empty, []any{"topic"}, "topic is empty"},
		{Filtered, []any{"school"}, "school is excluded by data.filter"},
		{NoField, []any{"user"}, `no field "user"`},
		{RaggedRow, []any{4}, "the row has another number of fields than the header, which has 4"},
		{NoColumn, []any{"columns.item"}, "no such column, for columns.item"},
		{RowSeparator + "%d" + InQuestion + InColumn, []any{7, "Q1", "a"}, `, row 7, question "Q1", column "a"`},
		{Event, []any{"e1"}, "event e1"},
		{SkippedParts + "%s", []any{"sheet B"}, "without the sheet B"},
		{UnmatchedValues, []any{`"a"`, `"b"`}, `no row has "a", which data.filter lists for column "b"`},
		{CaseVariant, []any{`"a"`, `"b"`, `"A"`}, `data.filter lists "a" for column "b", but the rows have only "A". Letter case matters`},
		{"%s" + OfDataset + "%s", []any{"answers", "0a"}, "answers of dataset 0a"},
		{"%s" + CheckSeparator + "%s. " + FixSource, []any{"a", "b"}, "a; and b. Fix the source"},
		{StageFailed, []any{"import", "bad"}, "stage import failed: bad"},
		{StageReason, []any{"import", LostWorker}, "stage import lost its worker"},
		{WaitsFor + "%s", []any{"a worker"}, "waits for a worker"},
		{FailedGates, []any{"auc"}, "does not pass its gates: auc"},
		{Validating, nil, "validating"},
		{SavingWeights, nil, "saving the weights"},
		{NoResponse, nil, "does not respond"},
		{Changed, []any{"job a"}, "job a has changed"},
		{OverrideDenied, nil, "only an admin may override gates"},
	} {
		if got := c.template.Format(c.args...); got != c.stored {
			t.Errorf("%q writes %q, want %q", c.template, got, c.stored)
		}
		if !c.template.Matches(c.stored) {
			t.Errorf("%q does not match %q", c.template, c.stored)
		}
	}
}

func TestTemplate_MatchesWholeTextStartOrPart(t *testing.T) {
	t.Parallel()
	const template Template = "disk %s (%d GB) is full"
	type found struct{ whole, start, part bool }
	pattern := regexp.MustCompile(template.Pattern(`\w+`, `\d+`))
	for text, want := range map[string]found{
		"disk a (3 GB) is full":       {true, true, true},
		"disk a (3 GB) is full again": {false, true, true},
		"the disk a (3 GB) is full":   {false, false, true},
		"disk a GB) is full (":        {},
		"disk a is full":              {},
		"":                            {},
	} {
		if got := (found{template.Matches(text), template.Starts(text), template.OccursIn(text)}); got != want {
			t.Errorf("%q: found %+v, want %+v", text, got, want)
		}
		if got := pattern.MatchString(text); got != want.part {
			t.Errorf("%q: the pattern matches = %v, want %v", text, got, want.part)
		}
	}
}

func TestMeansNoValue_SeparatesAbsentFromInvalidValues(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]bool{
		Empty.Format("user"):                      true,
		Empty.Format("user") + ": set a default":  true,
		NoField.Format("user") + "; did you mean": true,
		`"" is no time`:                           true,
		"the key is NULL":                         true,
		"bad time: " + Empty.Format("the zone"):   false,
		RaggedRow.Format(3):                       false,
	} {
		if got := MeansNoValue(reason); got != want {
			t.Errorf("MeansNoValue(%q) = %v, want %v", reason, got, want)
		}
	}
}

func TestIsEventLocation_RejectsRowsOfFiles(t *testing.T) {
	t.Parallel()
	for at, want := range map[string]bool{Event.Format("e1"): true, "event log.csv" + RowSeparator + "3": false, "offset 3": false} {
		if got := IsEventLocation(at); got != want {
			t.Errorf("IsEventLocation(%q) = %v, want %v", at, got, want)
		}
	}
}

func TestIsWaiting_RejectsReasonsOfRetries(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]bool{WaitsFor + "a GPU": true, Waits + " because it is late": true, LostWorker.Format(): false} {
		if got := IsWaiting(reason); got != want {
			t.Errorf("IsWaiting(%q) = %v, want %v", reason, got, want)
		}
	}
}

func TestStageErrorPattern_EndsBeforeTheError(t *testing.T) {
	t.Parallel()
	pattern := regexp.MustCompile(StageErrorPattern("import"))
	for _, intro := range []string{
		StageFailed.Format("import", ""),
		StageReason.Format("import", LostWorker+" (crash): "),
		"stage import of job a-1 failed 3 times: ",
	} {
		if got := pattern.FindString(intro + "ann.csv: bad"); got != intro {
			t.Errorf("the pattern found %q, want %q", got, intro)
		}
	}
}
