package erasure_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// cluster is a state with an in-memory blob store. Commands are applied immediately.
type cluster struct {
	t     *testing.T
	state *state.Store
	blobs *lake.Memory
	index uint64
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, state: state.New(), blobs: lake.NewMemory()}
	c.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: "w", Session: "s", Exec: true, Stages: stagekind.Versions(), Resources: wire.Resources{Cores: 9},
	}})
	return c
}

func (c *cluster) apply(n wire.Number, body any) {
	c.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		c.t.Fatal(err)
	}
	c.index++
	env.Time, env.Version = int64(c.index), max(env.Version, 1)
	if out := c.state.Apply(c.index, env); out.Code != wire.OK {
		c.t.Fatalf("command %d: %s", n, out.Error)
	}
}

// begin submits a job with one stage and assigns its task to the worker. It returns the task's token.
func (c *cluster) begin(id string, kind stagekind.Kind, inputs map[string]string) uint64 {
	c.t.Helper()
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: id}, Stages: []wire.Stage{{Name: "s", Kind: kind, Tasks: 1, Inputs: inputs}}})
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/s/0", Node: "w", Session: "s"}}})
	return c.index
}

func (c *cluster) end(id string, token uint64, outputs map[string]string, d *wire.Dataset) {
	c.t.Helper()
	c.apply(wire.CmdTaskResult, wire.TaskResult{Task: id + "/s/0", Token: token, Outputs: outputs, Dataset: d})
}

func (c *cluster) find() erasure.Found {
	c.t.Helper()
	f, err := erasure.Find(c.t.Context(), c.state.Read(), c.blobs, time.UnixMilli(1))
	if err != nil {
		c.t.Fatal(err)
	}
	return f
}

func (c *cluster) write(text string) string {
	c.t.Helper()
	hash, err := lake.Write(c.t.Context(), c.blobs, []byte(text))
	if err != nil {
		c.t.Fatal(err)
	}
	return hash
}

// dataset stores a dataset with one event per student.
func (c *cluster) dataset(students ...string) (*lake.Manifest, *wire.Dataset) {
	c.t.Helper()
	mask, events := mask.New([]byte(mask.DefaultKey)), lake.NewEvents()
	for _, s := range students {
		if err := events.Add(dataplane.Event{Student: mask.Mask(s), Skill: "k"}); err != nil {
			c.t.Fatal(err)
		}
	}
	m, id, err := lake.WriteDataset(c.t.Context(), c.blobs, events, mask.Fingerprint())
	if err != nil {
		c.t.Fatal(err)
	}
	return m, &wire.Dataset{ID: id, Mask: m.Mask, Students: m.Students}
}

func (c *cluster) forget(student string) {
	c.t.Helper()
	c.apply(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{
		erasure.NewRecord([]byte("salt"), student, [][]byte{[]byte(mask.DefaultKey)}, nil, int64(c.index)),
	}})
}

// An unfinished job keeps its inputs. They are erased after the job ends, and only then is the erasure complete.
func TestErasure_KeepsInputsOfUnfinishedJob(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	upload := c.write("rows of ada and ben")
	before, record := c.dataset("ada", "ben")
	after, _ := c.dataset("ben")
	withAda := ""
	for k, p := range before.Parts {
		if p.Hash != after.Parts[k].Hash {
			withAda = p.Hash
		}
	}
	c.end("import", c.begin("import", stagekind.Import, map[string]string{"events": upload}), map[string]string{"dataset": record.ID}, record)
	token := c.begin("shard", stagekind.Shard, map[string]string{"dataset": record.ID})
	c.forget("ada")

	f := c.find()
	if !slices.Equal(f.Removed, []string{upload}) || !slices.Equal(f.Waiting, []string{"shard"}) || len(f.Students) > 0 {
		t.Fatalf("while a job reads her data: %+v", f)
	}
	c.apply(wire.CmdErase, f.Erase)
	sets := c.state.Read().Datasets(nil)
	if len(sets) != 1 || sets[0].ID == record.ID || sets[0].Students != 1 {
		t.Fatalf("data sets are %+v", sets)
	}
	v := c.state.Read()
	if s, _ := v.Stage(nil, "shard", "s"); s.Inputs["dataset"] != record.ID {
		t.Errorf("the job reads %s now", s.Inputs["dataset"])
	}
	if s, _ := v.Stage(nil, "import", "s"); s.Inputs["events"] != wire.ErasedFile || s.Outputs["dataset"] != sets[0].ID {
		t.Errorf("the import has read %v and made %v", s.Inputs, s.Outputs)
	}
	if f := c.find(); !f.IsEmpty() || len(f.Waiting) != 1 {
		t.Errorf("the job has not ended, and there is more to erase: %+v", f)
	}

	c.end("shard", token, map[string]string{}, nil)
	if f = c.find(); !slices.Equal(f.Removed, []string{withAda}) || len(f.Waiting) > 0 {
		t.Fatalf("once the job has ended: %+v, want the part %s", f, withAda)
	}
	c.apply(wire.CmdErase, f.Erase)
	if f = c.find(); len(f.Students) != 1 {
		t.Fatalf("at the end: %+v", f)
	}
	c.apply(wire.CmdErase, f.Erase)
	if v := c.state.Read(); erasure.IsDue(v, time.Now()) || v.ForgottenStudents(nil)[0].Erased == 0 {
		t.Error("the student is not erased")
	}
	if f := c.find(); !f.IsEmpty() {
		t.Errorf("there is still more: %+v", f)
	}
}

// The outputs of a job that started before the erasure request are searched too.
func TestErasure_WaitsForEarlierJobs(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	token := c.begin("import", stagekind.Import, map[string]string{"events": c.write("rows")})
	c.forget("ada")
	if f := c.find(); !f.IsEmpty() || !slices.Equal(f.Waiting, []string{"import"}) {
		t.Fatalf("while it runs: %+v", f)
	}
	_, record := c.dataset("ada")
	c.end("import", token, map[string]string{"dataset": record.ID}, record)
	f := c.find()
	if len(f.Removed) != 2 || f.Replaced[record.ID] != "" {
		t.Fatalf("it has brought her: %+v", f)
	}
	c.apply(wire.CmdErase, f.Erase)
	if sets := c.state.Read().Datasets(nil); len(sets) > 0 {
		t.Errorf("a data set of nobody else is there: %+v", sets)
	}
}

// Every output derived from the student's data is erased, unless it is declared to contain no per-student data. A new
// stage kind or output is therefore erased by default.
func TestErasure_RemovesEveryDerivedOutputByDefault(t *testing.T) {
	t.Parallel()
	stays := []string{
		"cross-validate/cross", "evaluate/report", "item-report/items", "register/manifest", "starter/manifest", "test/test", "train/batch",
		"train/length", "trial/trial", "tune/best", "validate/report", "skill-names/skill-names",
		"validate/lossless", // it has only the IDs of two datasets
	}
	c := newCluster(t)
	_, withAda := c.dataset("ada", "ben")
	c.end("import", c.begin("import", stagekind.Import, nil), map[string]string{"dataset": withAda.ID}, withAda)
	made := map[string]string{} // hash of an output → kind and name
	for kind := range stagekind.Versions() {
		if kind == stagekind.Serve {
			continue // replicas have no outputs, and end with their deployment
		}
		d := stagekind.Of(kind)
		for _, input := range append(slices.Collect(maps.Keys(d.Inputs)), "new input") {
			if d.Inputs[input] == stagekind.ContentProfile {
				continue // covered by TestErasure_RemovesProfileOfAffectedDataset
			}
			job, outputs := fmt.Sprintf("%s of %s", kind, input), map[string]string{}
			for _, output := range append(slices.Collect(maps.Keys(d.Outputs)), "new output") {
				switch d.Outputs[output] {
				case stagekind.ContentDataset, stagekind.ContentExtraction, stagekind.ContentFolds, stagekind.ContentShards, stagekind.ContentFeatures:
					continue // erasure parses these outputs, so the dummy text below would be invalid
				default:
				}
				outputs[output] = c.write(job + output)
				made[outputs[output]] = string(kind) + "/" + output
			}
			c.end(job, c.begin(job, kind, map[string]string{input: withAda.ID}), outputs, nil)
		}
	}
	c.forget("ada")
	f := c.find()
	for hash, output := range made {
		successor, erased := f.Replaced[hash]
		if want := !slices.Contains(stays, output); erased != want || successor != "" {
			t.Errorf("%s: erased %t, want %t", output, erased, want)
		}
	}
}

// A dataset's profile contains a sample of its students, so it is erased with them. The profile of another dataset is
// kept, even if validation compared the two.
func TestErasure_RemovesProfileOfAffectedDataset(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	_, withAda := c.dataset("ada", "ben")
	_, others := c.dataset("ben")
	c.end("import", c.begin("import", stagekind.Import, nil), map[string]string{"dataset": withAda.ID}, withAda)
	first, second, lost := c.write("profile of ada and ben"), c.write("profile of ben"), c.write("profile of a job that was deleted")
	validate := func(id, dataset, reference, profile string) {
		t.Helper()
		inputs := map[string]string{"dataset": dataset, "reference": reference}
		c.end(id, c.begin(id, stagekind.Validate, inputs), map[string]string{"profile": profile}, nil)
	}
	validate("first", withAda.ID, lost, first)
	validate("second", others.ID, first, second)
	c.forget("ada")
	f := c.find()
	for profile, want := range map[string]bool{first: true, lost: true, second: false} {
		if _, erased := f.Replaced[profile]; erased != want {
			t.Errorf("%s: erased %t, want %t", profile, erased, want)
		}
	}
}

// An exec stage can give its outputs any name, including the names that other stages use for manifests.
func TestErasure_DoesNotParseExecOutputAsManifest(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	_, withAda := c.dataset("ada")
	c.end("import", c.begin("import", stagekind.Import, nil), map[string]string{"dataset": withAda.ID}, withAda)
	outputs := map[string]string{}
	for _, name := range []string{"dataset", "extraction", "folds", "shards", "features"} {
		outputs[name] = c.write("student,feature\nada," + name)
	}
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "own", Name: "own"}, Stages: []wire.Stage{
		{Name: "s", Kind: stagekind.Exec, Tasks: 1, Version: 1, Inputs: map[string]string{"events.csv": withAda.ID}}, // setting Version makes the result cacheable
	}})
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "own/s/0", Node: "w", Session: "s"}}})
	c.end("own", c.index, outputs, nil)
	if len(c.state.Read().CachedOutputs()) == 0 {
		t.Fatal("the result is not cached")
	}
	c.forget("ada")
	f := c.find()
	for name, hash := range outputs {
		if successor, erased := f.Replaced[hash]; !erased || successor != "" {
			t.Errorf("%s stays", name)
		}
	}
}

func TestErasure_DeletesOutputsOfAFailedCommand(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	_, withAda := c.dataset("ada")
	c.end("import", c.begin("import", stagekind.Import, nil), map[string]string{"dataset": withAda.ID}, withAda)
	token := c.begin("own", stagekind.Exec, map[string]string{"answers.csv": withAda.ID})
	hash := c.write("an archive of checkpoints")
	c.apply(wire.CmdTaskResult, wire.TaskResult{
		Task: "own/s/0", Token: token, Cause: wire.CauseFatal, Error: "exit code 1", Outputs: map[string]string{"checkpoints": hash},
	})
	c.forget("ada")
	if successor, isErased := c.find().Replaced[hash]; !isErased || successor != "" {
		t.Errorf("erased = %t with the successor %q, want the output deleted", isErased, successor)
	}
}
