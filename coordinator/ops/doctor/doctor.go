// Package doctor checks a cluster through its API, for "cohort doctor".
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// RequestTimeout bounds each request to the cluster.
const RequestTimeout = 5 * time.Second

// Finding is the result of one check.
type Finding struct {
	Check  string `json:"check"`
	Status string `json:"status"` // ok | warn | bad
	Detail string `json:"detail"`
}

// Report is the result of Check.
type Report struct {
	Status    wire.StatusReply // of the coordinator that responded
	Workers   int              // those that are not down
	HasLeader bool             // a leader serves reads
	Outage    error            // why the cluster accepts no writes; nil if it does
	Findings  []Finding        // about the coordinators and, if there is a leader, the workers and the alert conditions
}

// Check checks a cluster. It returns an error only if no coordinator responds. Without a leader it still checks the
// coordinators, because they hold the cause.
func Check(ctx context.Context, api *client.Client) (Report, error) {
	status, err := askInTime(ctx, api.Status)
	if err != nil {
		return Report{}, err
	}
	nodes, leaderErr := askInTime(ctx, api.Nodes)
	members, listErr := askInTime(ctx, api.Coordinators)
	checkups := checkUpCoordinators(ctx, api, members)
	r := Report{Status: status, Workers: countLive(nodes), HasLeader: leaderErr == nil, Outage: cmp.Or(leaderErr, findStall(checkups))}
	r.Findings = checkCoordinators(checkups)
	if listErr != nil {
		r.Findings = []Finding{{"coordinators", "warn", fmt.Sprintf("not checked, because they cannot be listed: %v", listErr)}}
	}
	if r.HasLeader {
		r.Findings = slices.Concat(r.Findings, checkWorkers(nodes), checkConditions(askInTime(ctx, api.AlertConditions)))
	}
	return r, nil
}

// askInTime gives a request a timeout of its own, so that a hung coordinator does not make the later checks fail.
func askInTime[T any](ctx context.Context, ask func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	return ask(ctx)
}

// findStall returns an error if the leader cannot commit.
func findStall(all []checkup) error {
	for _, u := range all {
		if u.Stall != "" {
			return errors.New(u.Stall)
		}
	}
	return nil
}

// Summarize returns a warning that lists the faults. If there are none, it returns an "ok" finding with the
// second argument as its detail.
func Summarize(check, fine string, faults []string) Finding {
	if len(faults) == 0 {
		return Finding{check, "ok", fine}
	}
	return Finding{check, "warn", strings.Join(faults, "; ")}
}
