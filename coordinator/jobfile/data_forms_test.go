package jobfile_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

func TestParseSpec_RejectsUnknownEncoding(t *testing.T) {
	t.Parallel()
	for name, known := range map[string]bool{"windows-1251": true, "gbk": true, "windows-125l": false} {
		_, err := jobfile.ParseSpec("job.yaml", []byte("name: a\ndata: {events: e.csv, encoding: "+name+"}\n"))
		if (err == nil) != known || !known && !strings.Contains(err.Error(), "data.encoding") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
