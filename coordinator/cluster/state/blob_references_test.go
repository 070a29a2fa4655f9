package state_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestReferences_ListUploadsOfSchedules(t *testing.T) {
	events := strings.Repeat("a", 64)
	other := strings.Repeat("b", 64)
	valid := "name: s\nkind: pipeline\nmodel: {kind: rekt}\nregister: {model: m}\ndata: {events: 'sha256:" + events + "'}\n"
	invalid := valid + "unknown_key: true\n"
	const ofValid = "an uploaded file of schedule s"
	const ofInvalid = ofValid + ", whose job file is invalid"

	for _, tc := range []struct {
		name       string
		jobFile    string
		wantHashes []string
		wantWhat   string
	}{
		{name: "valid file", jobFile: valid, wantHashes: []string{events}, wantWhat: ofValid},
		{name: "invalid file", jobFile: invalid, wantHashes: []string{events}, wantWhat: ofInvalid},
		{
			name: "upload under an unknown key", jobFile: valid + "extras: [{from: 'sha256:" + other + "'}]\n",
			wantHashes: []string{events, other}, wantWhat: ofInvalid,
		},
		{
			name: "not YAML", jobFile: valid + "split: {file: sha256:" + other,
			wantHashes: []string{events, other}, wantWhat: ofInvalid,
		},
		{
			name: "hash in a comment", jobFile: invalid + "# weights sha256:" + other + "\n",
			wantHashes: []string{events}, wantWhat: ofInvalid,
		},
		{
			name: "image digest in a command", jobFile: invalid + "command: [docker, run, 'tool@sha256:" + other + "']\n",
			wantHashes: []string{events}, wantWhat: ofInvalid,
		},
		{
			name: "malformed hash", jobFile: invalid + "split: {file: 'sha256:abc'}\n",
			wantHashes: []string{events}, wantWhat: ofInvalid,
		},
		{name: "erased upload", jobFile: strings.Replace(invalid, "sha256:"+events, jobfile.ErasedReference, 1)},
		{name: "placeholder of an erased upload", jobFile: strings.Replace(invalid, "sha256:"+events, jobfile.ErasedUpload, 1)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			l := newLog(t)
			command := weekly(100)
			command.Schedule.Spec = tc.jobFile
			l.must(wire.CmdPutSchedule, command)

			var want []state.Reference
			for _, hash := range tc.wantHashes {
				want = append(want, state.Reference{Hash: hash, Content: stagekind.ContentUpload, What: tc.wantWhat})
			}
			got := l.s.Read().References()
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("References() differs (-want +got):\n%s", diff)
			}
		})
	}
}
