package worker

import (
	"context"
	"errors"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/task"
)

// watchAssignments follows the node's assignments with blocking queries until the session ends.
func (n *Node) watchAssignments(ctx context.Context, session string) {
	var b backoff
	for index := uint64(0); ctx.Err() == nil; {
		call, cancel := context.WithTimeout(ctx, watchWait+callWait)
		reply, err := n.cfg.API.Tasks(call, n.cfg.ID, session, index, watchWait)
		cancel()
		if err != nil {
			if isUnknownSession(err) {
				n.log.Warn("session is over: registering again", "session", session, "error", err)
				return
			}
			b.wait(ctx)
			continue
		}
		if !n.applyView(ctx, reply) {
			b.wait(ctx) // the reply came from a lagging follower
			continue
		}
		b = backoff{}
		index = reply.Index
	}
}

// applyView starts and stops tasks to match the assignments in view. It does nothing and returns false if a newer view
// was already applied.
func (n *Node) applyView(ctx context.Context, view wire.TasksReply) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if view.Index < n.viewIndex {
		return false
	}
	n.viewIndex = view.Index
	named := map[string]bool{}
	for _, a := range view.Assignments {
		if a.Task.Status.Final() {
			continue
		}
		named[a.Task.ID] = true
		if t := n.tasks[a.Task.ID]; t == nil || t.a.Task.Token < a.Task.Token {
			n.startTask(ctx, a, t)
		} else if t.a.Task.Token == a.Task.Token {
			t.updates.Receive(a)
		}
	}
	for id, t := range n.tasks {
		if !named[id] {
			t.revoke(errRevoked)
			if t.ended() {
				delete(n.tasks, id)
			}
		}
	}
	return true
}

// startTask starts an assignment in a goroutine. If the task ran here before under another token,
// it waits until that run has ended. The caller holds mu.
func (n *Node) startTask(ctx context.Context, a wire.Assignment, earlier *runningTask) {
	base, revoke := context.WithCancelCause(ctx)
	work, stop := context.WithCancelCause(base)
	t := &runningTask{a: a, updates: task.NewUpdates(a), lease: newLease(), revoke: revoke, stop: stop, done: make(chan struct{})}
	if earlier != nil {
		earlier.revoke(errRevoked)
	}
	if n.draining {
		t.stop(errDrained)
	}
	n.tasks[a.Task.ID] = t
	n.tasksWG.Go(func() {
		if earlier != nil {
			<-earlier.done
		}
		unreported := n.runTask(base, work, t)
		revoke(errRevoked)
		close(t.done)
		n.reportUsage(ctx, t, unreported)
	})
	n.renewSoon()
}

// Drain returns the node's tasks to the coordinator, and tells it to place no more tasks here. Gang tasks and services
// other than model replicas stop immediately. Elastic tasks run until the coordinator recalls them, batch tasks until
// they finish, and model replicas until they are replaced. Tasks that still run when ctx ends are stopped. When Drain
// returns, the caller should close the node.
func (n *Node) Drain(ctx context.Context) error {
	n.mu.Lock()
	n.draining = true
	for _, t := range n.tasks {
		if t.a.Stage.Run != jobfile.Batch && t.a.Stage.Run != jobfile.Elastic && t.a.Stage.Kind != stagekind.Serve {
			t.stop(errDrained)
		}
	}
	n.mu.Unlock()
	err := n.announceDrain(ctx)
	n.handOverReplicas(ctx)
	idle := make(chan struct{})
	n.wg.Go(func() {
		defer close(idle)
		for _, t := range n.activeTasks() {
			<-t.done
		}
	})
	select {
	case <-idle:
		return err
	case <-ctx.Done():
	}
	for _, t := range n.activeTasks() {
		t.stop(errDrained)
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), handBackGrace)
	defer cancel()
	select {
	case <-idle:
	case <-grace.Done():
		return errors.Join(err, ctx.Err())
	}
	return err
}

// announceDrain tells the coordinator that the node is draining.
func (n *Node) announceDrain(ctx context.Context) error {
	return callUntilAnswered(ctx, nil, func(ctx context.Context) error { return n.cfg.API.Drain(ctx, n.cfg.ID) })
}
