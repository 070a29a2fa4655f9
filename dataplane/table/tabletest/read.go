package tabletest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
)

// Header is the first line of a CSV file with the columns that Columns maps.
const Header = "id,user,item,skill,right,at\n"

// Columns returns the column mapping for a log that begins with Header.
func Columns() settings.Columns {
	return settings.Columns{Student: "user", Item: "item", Skill: "skill", Correct: settings.Correct{Column: "right"}, Time: "at", ID: "id"}
}

// ColumnsOf returns a column mapping with only the basic columns. at names the time column.
func ColumnsOf(student, item, skill, correct, at string) settings.Columns {
	return settings.Columns{Student: student, Item: item, Skill: skill, Correct: settings.Correct{Column: correct}, Time: at}
}

// ReadText returns the events in a file named log.csv with the given content.
func ReadText(t testing.TB, text string, c settings.Columns) ([]dataplane.Event, table.Stats, error) {
	t.Helper()
	var events []dataplane.Event
	o := Options{File: "log.csv", Columns: c, Mask: mask.New([]byte("key"))}
	stats, err := ReadEvents(t.Context(), strings.NewReader(text), o, func(e dataplane.Event) error {
		events = append(events, e)
		return nil
	})
	return events, stats, err
}

// ScanAnswers returns the answers of a file as "student|item|skill|correct|time". Only the students ann, bo and
// ann@x.org are shown; any other student is empty. A time in 1970, which is an ordinal number, is shown as "-".
func ScanAnswers(t *testing.T, f decode.File, c settings.Columns, options ...func(*table.Mapper)) (answers []string, err error) {
	t.Helper()
	masker := mask.New(nil)
	students := map[string]string{} // the unmasked ID of each masked ID
	for _, id := range []string{"ann", "bo", "ann@x.org"} {
		students[masker.Mask(id)] = id
	}
	r := &table.Reader{Mapper: table.NewMapper(c, masker, table.Bounds{}), Emit: func(e dataplane.Event) error {
		at := time.UnixMicro(e.Time).UTC().Format("2006-01-02 15:04")
		if strings.HasPrefix(at, "1970") {
			at = "-"
		}
		answers = append(answers, fmt.Sprintf("%s|%s|%s|%t|%s", students[e.Student], e.Item, e.Skill, e.Correct, at))
		return nil
	}}
	for _, set := range options {
		set(r.Mapper)
	}
	err = table.ScanFile(t.Context(), f, r)
	return answers, err
}

// ScanError scans data with the columns c and returns the error.
func ScanError(t *testing.T, data []byte, c settings.Columns) error {
	t.Helper()
	r := Collect(new([]dataplane.Event))
	r.Mapper = table.NewMapper(c, mask.New(nil), table.Bounds{})
	return table.ScanFile(t.Context(), FileOf(data), r)
}

// DatasetOf stores a log as an import does. It returns the sorted answers, each as "item skill correct". The last
// element of answers is the dataset's ID.
func DatasetOf(t *testing.T, data string, c settings.Columns) (answers []string, m *lake.Manifest) {
	t.Helper()
	events := lake.NewEvents()
	events.Once = true
	events.Uncorrected = c.Updated == settings.FirstRecord
	o := Options{File: "log", Columns: c, Mask: mask.New(nil), BeginFile: events.BeginFile}
	if _, err := ReadEvents(t.Context(), strings.NewReader(data), o, events.Add); err != nil {
		t.Fatal(err)
	}

	blobs := lake.NewMemory()
	m, id, err := lake.WriteDataset(t.Context(), blobs, events.JoinNumbers(), "mask")
	if err != nil {
		t.Fatal(err)
	}

	err = lake.ReadEvents(t.Context(), blobs, id, func(e dataplane.Event) error {
		lastWord := e.Item[strings.LastIndexByte(e.Item, ' ')+1:]
		answers = append(answers, fmt.Sprintf("%s %s %t", lastWord, e.Skill, e.Correct))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(answers)
	return append(answers, id), m
}
