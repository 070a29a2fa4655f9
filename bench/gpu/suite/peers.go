package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
)

// race has the fields of a row of "cohort bench peers --gpu" that the tables need.
type race struct {
	Event     string `json:"event"`
	Batch     int    `json:"batch"`
	Precision string `json:"cohort_precision"`
	Peer      string `json:"peer"`
	Fastest   bool   `json:"fastest"` // the peer is the fastest of those that the goal admits
	PeerMS    spread `json:"ms"`
	CohortMS  spread `json:"cohort_ms"`
	Ratio     spread `json:"ratio"`
}

func (r race) work() string {
	if r.Event == "epoch" {
		return fmt.Sprintf("an epoch at batch %d", r.Batch)
	}
	return fmt.Sprintf("a step at batch %d", r.Batch)
}

func (p plan) dktPeers(ctx context.Context, s shell, earlier results, r *result) error {
	flags := []string{"--hidden", "200", "--batch", "64,256"}
	if p.short {
		flags = []string{"--hidden", "8", "--batch", "2"}
	}
	if m := earlier.find(nameDoctor).Machine; m == nil || m.Capability == 0 || m.Capability >= ampere {
		flags = append(flags, "--bf16")
	}
	return p.racePeers(ctx, s, earlier, r, flags)
}

func (p plan) rektPeers(ctx context.Context, s shell, earlier results, r *result) error {
	flags := []string{"--kind", rekt}
	if p.short {
		flags = append(flags, "--batch", "2")
	}
	return p.racePeers(ctx, s, earlier, r, flags)
}

// racePeers runs "cohort bench peers". It fails if any implementation has failed, but keeps the other rows.
func (p plan) racePeers(ctx context.Context, s shell, earlier results, r *result, flags []string) error {
	found := earlier.find(namePython).Python
	if found == nil {
		return errNoPython
	}
	c := p.cohortCommand("bench", "peers", "--gpu", "--programs", filepath.Join(p.dir, "peers"), "--python", found.Executable)
	c.args = append(c.args, flags...)
	if p.short {
		if _, err := s.output(ctx, p.cohortCommand("data", "simulate", "--students", "60", "--answers", "8", "events.csv")); err != nil {
			return err
		}
		c.args = append(c.args, "--rehearse", "--count", "1", "--events", "events.csv")
	} else {
		c.args = append(c.args, p.logFlags...)
	}
	var report struct {
		Races    []race
		Failures []struct{ Event, Name, Error string }
	}
	if err := s.decode(ctx, c, &report); err != nil {
		return err
	}
	r.Races = report.Races
	r.Detail = fmt.Sprintf("comparisons: %d", len(r.Races))
	var failures []string
	for _, f := range report.Failures {
		failures = append(failures, fmt.Sprintf("%s, %s: %s", f.Name, f.Event, f.Error))
	}
	if len(failures) > 0 {
		return errors.New(strings.Join(failures, "; "))
	}
	return nil
}
