package decode_test

import (
	"strings"
	"testing"

	"cohort/dataplane/table/tabletest"
)

func TestScanFile_IgnoresInvalidUTF8InUnmappedColumns(t *testing.T) {
	t.Parallel()
	const head, stray = "user,skill,right,at,comment\n", "\xe0\xe1\xe2\xe3\xe4\xe5\xe6"
	const object = `{"user":"ann","right":1,"at":1,"title":"é",`
	late := strings.Repeat("ann,add,1,1,fine\n", 100_000) + "ann,add,1,1," + stray + "\n"
	for name, c := range map[string]struct{ text, fault string }{
		"in a comment":         {head + "ann,add,1,1," + stray + "\n", ""},
		"in another name":      {"user,skill,right,at," + stray + "\nann,add,1,1,\n", ""},
		"in a comment of JSON": {object + `"skill":"add","comment":"` + stray + `"}`, ""},
		"in a skill of JSON":   {object + `"skill":"` + stray + `"}`, "UTF-8"},
		"in a skill":           {head + "ann," + stray + ",1,1,\n", "data.encoding"},
		"in a mapped name":     {"user," + stray + ",right,at\nann,add,1,1\n", "data.encoding"},
		"long after a skill":   {head + "ann,\xe0\xe1,1,1,\n" + late, "data.encoding"},
	} {
		_, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", c.text), tabletest.ColumnsOf("user", "", "skill", "right", "at"))
		if (err == nil) != (c.fault == "") || err != nil && !strings.Contains(err.Error(), c.fault) {
			t.Errorf("%s: got the error %v, want %q", name, err, c.fault)
		}
	}
}
