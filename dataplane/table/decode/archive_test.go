package decode_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"strings"
	"testing"

	"cohort/dataplane/storage/dirzip"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/tabletest"
)

// An archive may contain notes and question tables in addition to logs.
func TestArchive_SkipsFilesThatAreNotLogs(t *testing.T) {
	t.Parallel()
	archive := func(files ...string) string {
		var out bytes.Buffer
		w := zip.NewWriter(&out)
		for k := 0; k < len(files); k += 2 {
			f, err := w.Create(files[k])
			if err == nil {
				_, err = f.Write([]byte(files[k+1]))
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	log, questions := tabletest.Header+"1,u,i,k,1,1\n", "item,text\ni,Why?\n"
	text := archive("about.txt", "All answers of May.\n", "Items.csv", questions, "log.csv", log, "more.csv", log)
	if got, _, err := tabletest.ReadText(t, text, tabletest.Columns()); err != nil || len(got) != 2 {
		t.Errorf("%+v, %v", got, err)
	}
	if got, _, err := tabletest.ReadText(t, archive("class.xlsx", workbook(t), "log.csv", log), tabletest.Columns()); err != nil || len(got) != len(formatRows())+1 {
		t.Errorf("%d events with a workbook, %v", len(got), err)
	}
	if _, _, err := tabletest.ReadText(t, archive("outer.zip", archive("inner.zip", text)), tabletest.Columns()); err == nil || !strings.Contains(err.Error(), "unpack the outer archive first") {
		t.Errorf("%v", err)
	}
	students := strings.Replace(log, "user", "student", 1)
	students = strings.Replace(students, "right", "correct", 1)
	if names, err := decode.Header(t.Context(), tabletest.TextFile("a.zip", archive("Items.csv", questions, "log.csv", students))); err != nil || len(names) != 6 {
		t.Errorf("%q, %v", names, err)
	}
	// If no header is recognised, Header returns the columns of the file that most resembles a log.
	if names, err := decode.Header(t.Context(), tabletest.TextFile("a.zip", archive("Items.csv", questions, "log.csv", "user,a,b\n"))); err != nil || len(names) != 3 {
		t.Errorf("got columns %q, %v; want those of log.csv", names, err)
	}
	// A log that lacks one mapped column causes an error instead of being skipped.
	if _, _, err := tabletest.ReadText(t, archive("a.csv", log, "b.csv", strings.Replace(log, "skill", "topic", 1)), tabletest.Columns()); err == nil || !strings.Contains(err.Error(), `b.csv, column "skill"`) {
		t.Errorf("%v", err)
	}
	if _, _, err := tabletest.ReadText(t, archive("a.csv", questions), tabletest.Columns()); err == nil || !strings.Contains(err.Error(), "no such column") {
		t.Errorf("%v", err)
	}
}

func TestArchive_RejectsOversizedContent(t *testing.T) {
	t.Parallel()
	var packed strings.Builder
	w := zip.NewWriter(&packed)
	_, err := w.CreateRaw(&zip.FileHeader{Name: "log.csv", UncompressedSize64: dirzip.MaxBytes + 1})
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	_, _, err = tabletest.ReadText(t, packed.String(), tabletest.Columns())
	if err == nil || !strings.Contains(err.Error(), dirzip.ErrTooLarge.Error()) {
		t.Errorf("error = %v, want %v", err, dirzip.ErrTooLarge)
	}
}
