package erasure

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

type fixedMembers []string

func (m fixedMembers) IDs() ([]string, error) { return m, nil }

// workerCaches has the erasures that workers have reported.
type workerCaches map[string]uint64

func (workerCaches) SetErased(uint64) {}

func (w workerCaches) CacheErased(id string) (through uint64) { return w[id] }

func (l *leader) addWorkers(ids ...string) {
	for _, id := range ids {
		node := wire.Node{ID: id, Session: "s", Exec: true, Stages: stagekind.Versions(), Resources: wire.Resources{Cores: 1}}
		l.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: node})
	}
}

func (l *leader) eraseStudent(student string) *wire.ForgottenStudent {
	l.apply(wire.CmdForgetStudents, l.command(student))
	l.finish()
	record, _ := l.State.Read().ForgottenStudent(student)
	return record
}

func TestUncleanNodes_AreListedAndNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t, wire.FeatureLevel)
		l.addWorkers("clean", "slow", "down")
		l.apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "down", Status: wire.NodeDown})
		ada := l.eraseStudent("ada")
		l.addWorkers("new")
		l.Members = fixedMembers{"c1", "c2"}
		l.Workers = workerCaches{"clean": ada.ModifyIndex, "slow": 1, "down": 1, "new": 0}
		l.apply(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: ada.ModifyIndex})

		reply, err := l.list()
		l.check(err)
		var remains wire.ErasureRemains
		l.check(l.nameUncleanNodes(t.Context(), ada, &remains))
		got := map[string][]string{"awaited": reply.Disks, "absent": reply.AbsentWorkers, "named": remains.UncleanNodes}
		want := map[string][]string{"awaited": {"c2", "slow"}, "absent": {"down"}, "named": {"c2", "slow", "down"}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("nodes (-want +got):\n%s", diff)
		}
	})
}

func TestCleanOnce_ChecksAgainAfterNewLeftovers(t *testing.T) {
	t.Parallel()
	l, disk := newCleaningLeader(t, "")
	var done cleanedSteps
	l.check(l.cleanOnce(t.Context(), l.State.Read(), &done))
	l.apply(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Add: []string{strings.Repeat("a", 64)}})
	l.check(l.cleanOnce(t.Context(), l.State.Read(), &done))
	want := map[string]int{"index": 1, "blobs": 2, "shards": 1, "compaction": 1, "report": 2}
	if diff := cmp.Diff(want, disk.calls); diff != "" {
		t.Errorf("calls (-want +got):\n%s", diff)
	}
}

func TestDropLeftovers_WaitsForEveryDisk(t *testing.T) {
	t.Parallel()
	l, _ := newCleaningLeader(t, "")
	hash := strings.Repeat("a", 64)
	l.apply(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Add: []string{hash}})
	v := l.State.Read()
	l.dropLeftovers(t.Context(), v, v.ErasedThrough()-1)
	if !l.State.Read().IsLeftover(hash) {
		t.Error("the entry was dropped before every disk was clean")
	}
	l.dropLeftovers(t.Context(), v, v.ErasedThrough())
	if l.State.Read().IsLeftover(hash) {
		t.Error("the entry remains although every disk is clean")
	}
}

const jobWithKeptFiles = `name: weekly
kind: features
data:
  events: "sha256:%[1]s"
  lookup: {file: "sha256:%[1]s", take: [skill_id]}
  filter: [{column: user_id, drop: [ada]}]
stages:
- {name: tidy, kind: exec, exec: {command: [sh], inputs: [{name: of-ada.csv, from: "sha256:%[1]s"}], outputs: [out.csv]}}
`

func TestKeptFiles_NameEachFileOncePerPipeline(t *testing.T) {
	t.Parallel()
	l := newLeader(t, wire.FeatureLevel)
	ada := l.eraseStudent("ada")
	ben := l.eraseStudent("ben")
	l.addWorkers("w")
	for run := range 3 {
		hash := fmt.Sprintf("%064x", 1+run)
		job := wire.Job{ID: fmt.Sprint("weekly-", run), Name: "weekly", Spec: fmt.Sprintf(jobWithKeptFiles, hash)}
		task := job.ID + "/tidy/0"
		l.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{{Name: "tidy", Kind: stagekind.Exec, Tasks: 1}}})
		l.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: task, Node: "w", Session: "s"}}})
		outputs := map[string]string{"out.csv": hash, "gone.csv": wire.ErasedFile}
		l.apply(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: l.State.Read().Index(), Outputs: outputs})
	}
	kept := findKeptFiles(l.State.Read())
	got := map[string][]wire.KeptFiles{"ada": kept.listFor(ada), "ben": kept.listFor(ben)}
	want := map[string][]wire.KeptFiles{
		"ada": {{Job: "weekly", Files: []string{keptLookup, keptFilter, "tidy: input of-***.csv", "tidy: output out.csv"}}},
		"ben": {{Job: "weekly", Files: []string{keptLookup, "tidy: input of-***.csv", "tidy: output out.csv"}}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("kept files (-want +got):\n%s", diff)
	}
}
