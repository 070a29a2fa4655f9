package state_test

import (
	"fmt"
	"os"
	"strconv"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const (
	sequenceSteps = 250 // operations in one sequence
	defaultSeeds  = 10
)

// Random sequences of all commands keep the invariants in DESIGN.md. The generator draws the commands, and the replicaSet
// applies and checks them.
//
// COHORT_SEED replays one sequence. COHORT_SEEDS sets the number of sequences, starting at that seed.
func TestApply_KeepsInvariantsInRandomSequences(t *testing.T) {
	first, count := seedRange(t)
	accepted := map[wire.Number]int{}
	completed := 0
	waited := 0
	divided := map[stagekind.Kind]int{}
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("COHORT_SEED=", seed), func(t *testing.T) {
			g := runSequence(t, seed)
			if g.hasWaited {
				waited++
			}
			for kind, steps := range g.dividedSteps {
				divided[kind] += steps
			}
			for _, entry := range g.replicas.entries {
				if entry.wasAccepted() {
					accepted[entry.env.Number]++
				}
			}
			completed++
		})
	}

	if completed < defaultSeeds {
		return // a few sequences may miss a rare command
	}
	for _, n := range state.Commands() {
		if accepted[n] == 0 {
			t.Errorf("command %d (%s) was never accepted: add it to generator.operations", n, n.Name())
		}
	}
	if waited == 0 {
		t.Error("no scheduled run waited for more answers")
	}
	for _, kind := range []stagekind.Kind{stagekind.Extract, stagekind.Validate, stagekind.Shard, stagekind.Evaluate} {
		if divided[kind] == 0 {
			t.Errorf("no stage of kind %s ran on several workers", kind)
		}
	}
	t.Log("steps of tasks in divided stages:", divided)
	t.Log("sequences with a waiting run:", waited)
	t.Log("accepted commands by number:", accepted)
}

// seedRange returns the seeds to run. The default seeds are fixed, so that every run covers the same commands.
func seedRange(t *testing.T) (first, count uint64) {
	count = defaultSeeds
	if testing.Short() || os.Getenv("COHORT_SEED") != "" {
		count = 1
	}
	return numberFromEnv(t, "COHORT_SEED", 1), numberFromEnv(t, "COHORT_SEEDS", count)
}

func numberFromEnv(t *testing.T, name string, fallback uint64) uint64 {
	text := os.Getenv(name)
	if text == "" {
		return fallback
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// runSequence runs one sequence and returns its generator. The sequence starts at the previous release's level, and finishes
// the upgrade at a random step.
func runSequence(t *testing.T, seed uint64) *generator {
	g := newGenerator(t, seed)
	defer g.replicas.reportFailure()

	g.bootstrap(featurelevel.Oldest)
	upgradeStep := g.random.IntN(sequenceSteps / 2)
	for step := range sequenceSteps {
		if step == upgradeStep {
			g.propose(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
			g.replicas.compareStates()
		}
		g.step()
	}
	g.finishJobs()
	g.replicas.compareStates()
	g.replicas.compareReads()
	return g
}
