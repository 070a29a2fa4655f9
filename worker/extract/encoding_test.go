package extract

import (
	"fmt"
	"slices"
	"testing"

	"golang.org/x/text/encoding/charmap"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/featurelevel"
)

// accentedWeek returns the records of a week with accented skills, and their file in Windows-1252.
func (p *revisedSeries) accentedWeek(number int64) (records []record, western string) {
	records = week(number)
	for k := range records {
		records[k].Skill = fmt.Sprint("géométrie", k%2)
	}
	western, err := charmap.Windows1252.NewEncoder().String(recordsAsCSV(records))
	p.mustSucceed(err)
	return records, western
}

func TestEdit_AddedEncodingKeepsStoredAnswers(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	expired, _ := p.accentedWeek(1)
	p.send(expired)
	p.extract()
	p.expireLake()
	inUTF8, _ := p.accentedWeek(2)
	p.send(inUTF8)
	p.extract()

	newest, western := p.accentedWeek(3)
	writeLakeFile(t, p.settings, 200_000, western)
	_, err := p.tryExtract()
	p.expectError(err, "data.encoding")

	p.settings.Encoding = "windows-1252"
	r := p.extract()
	p.expectEvents(r, slices.Concat(expired, inUTF8, newest))
	p.expectResult(r, "keep their names", true)
}

func TestEdit_AddedEncodingShowsThatNothingHasExpired(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.send(week(1))
	p.extract()
	_, western := p.accentedWeek(2)
	writeLakeFile(t, p.settings, 200_000, western)

	p.settings.Encoding = "windows-1252"
	p.settings.Columns.Correct.Drop = []string{"false"}
	p.expectResult(p.extract(), "earlier answers were dropped", true)
}

func TestReproduction_UsesStoredDatasetIfEncodingWasGuessed(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	records, western := p.accentedWeek(1)
	writeLakeFile(t, p.settings, 1, western)
	p.settings.Encoding = "windows-1252"
	recorded := p.extract().Outputs["extraction"]

	p.settings.Encoding = ""
	r, err := allTasks().Run(t.Context(), p.env, p.assignment(stagekind.Extract, p.settings, map[string]string{"recorded": recorded}))
	p.mustSucceed(err)
	p.expectEvents(r, records)
}

func TestExtract_RefusesUTF8AfterCodePage(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.settings.Encoding = "windows-1252"
	_, western := p.accentedWeek(1)
	writeLakeFile(t, p.settings, 200_000, western)
	p.extract()

	inUTF8, _ := p.accentedWeek(2)
	writeLakeFile(t, p.settings, 200_001, recordsAsCSV(inUTF8))
	_, err := p.tryExtract()
	p.expectError(err, "the file is UTF-8")
}

func TestReproduction_ReadsUTF8AsTheRecordedRunDid(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.settings.Encoding = "windows-1252"
	records, _ := p.accentedWeek(1)
	writeLakeFile(t, p.settings, 1, recordsAsCSV(records))
	earlier := p.assignment(stagekind.Extract, p.settings, nil)
	earlier.Stage.Code = extractVersionAt(featurelevel.CheckedCodePages - 1)
	recorded, err := allTasks().Run(t.Context(), p.env, earlier)
	p.mustSucceed(err)

	inputs := map[string]string{"recorded": recorded.Outputs["extraction"]}
	r, err := allTasks().Run(t.Context(), p.env, p.assignment(stagekind.Extract, p.settings, inputs))
	p.mustSucceed(err)
	p.expectResult(r, "stored dataset is used", false)
	if got, want := r.Outputs["dataset"], recorded.Outputs["dataset"]; got != want {
		t.Errorf("dataset = %s, want the recorded dataset %s", got, want)
	}
}
