package chaos

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"cohort/bench/proxy"
	"cohort/dataplane/support/poll"
)

// applyEvent injects the fault of an event, or reverts it if undo is set.
func (t *Trial) applyEvent(ctx context.Context, e Event, undo bool) error {
	var faults []error
	for _, id := range e.Nodes {
		if id == Leader {
			if !undo {
				t.lastLeader = t.leader(ctx)
			}
			id = t.lastLeader
		}
		var err error
		switch e.Kind {
		case Kill:
			err = t.stopOrStart(id, syscall.SIGKILL, undo)
		case Drain:
			err = t.stopOrStart(id, syscall.SIGTERM, undo)
		case Join:
			err = t.Start(id)
		case Pause:
			err = t.pause(id, undo)
		case Flip:
			err = t.flipOrRestart(id, undo)
		case Cut, Reset, Slow:
			t.setLinks(e, id, undo)
		default:
			err = fmt.Errorf("event %q is unknown", e.Kind)
		}
		faults = append(faults, err)
	}
	return errors.Join(faults...)
}

// leader returns the ID of the leader, or c1 if no leader is reported in time.
func (t *Trial) leader(ctx context.Context) (id string) {
	err := poll.Every(pollInterval).Retry(ctx, func() error {
		s, err := t.API.Status(ctx)
		id = s.Leader
		if err == nil && id == "" {
			err = errors.New("the cluster has no leader")
		}
		return err
	})
	if err != nil {
		return "c1"
	}
	return id
}

// stopOrStart sends sig to a node. If start is set, it instead waits for the node to exit and restarts it.
func (t *Trial) stopOrStart(id string, sig syscall.Signal, start bool) error {
	if !start {
		return t.Signal(id, sig)
	}
	t.Wait(id)
	return t.Start(id)
}

// flipOrRestart makes a worker compute wrongly. If restart is set, it instead repairs the worker by restarting it.
func (t *Trial) flipOrRestart(id string, restart bool) error {
	if !restart {
		return t.flipBit(id)
	}
	if err := t.Signal(id, syscall.SIGKILL); err != nil {
		return err
	}
	return t.Start(id)
}

func (t *Trial) pause(id string, undo bool) error {
	if undo {
		return t.Signal(id, syscall.SIGCONT)
	}
	return t.Signal(id, syscall.SIGSTOP)
}

// setLinks applies the event's network condition to the links between a node and its peers, or restores those links.
func (t *Trial) setLinks(e Event, id string, undo bool) {
	is := e.Kind.condition()
	if undo {
		is = proxy.Condition{}
	}
	peers := e.From
	if len(peers) == 0 {
		peers = t.IDs()
	}
	for _, peer := range peers {
		if peer != id {
			t.Net.Set(id, peer, is)
		}
	}
}
