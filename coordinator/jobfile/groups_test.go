package jobfile

import (
	"strings"
	"testing"
)

func TestParseSpec_ChecksGroups(t *testing.T) {
	const head = "name: school\nkind: pipeline\nregister: {model: m}\n"
	columns := func(keys string) string { return "data: {events: log.csv, columns: {" + keys + "}}\n" }
	for text, key := range map[string]string{
		columns("groups: [school, grade]") + "gates: {group_calibration: 0.05}": "",
		columns("student: school + number, groups: [school]"):                   "",
		columns("student: school + number, groups: [number, school]"):           groupsKey,
		columns("groups: [User ID]"):                                            groupsKey,
		columns("groups: [a, b, c, d, e]"):                                      groupsKey,
		columns("groups: [a, a]"):                                               groupsKey,
		columns(`groups: [""]`):                                                 groupsKey,
		"source: {kind: attempts}\ndata: {columns: {groups: [school]}}":         groupsKey,
		columns("") + "gates: {group_calibration: 0.05}":                        "gates.group_calibration",
		columns("groups: [school]") + "gates: {group_calibration: 5}":           "gates.group_calibration",
	} {
		_, err := ParseSpec("job.yaml", []byte(head+text))
		if (err == nil) != (key == "") || err != nil && !strings.Contains(err.Error(), key) {
			t.Errorf("%q: got %v, want an error about %q", text, err, key)
		}
	}
}
