package routes

import (
	"net/http"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func (a *api) taskRoutes() []route.Route {
	return []route.Route{
		route.OnLeader("POST /v1/tasks/result", route.Worker, route.JSON(a.reportResult), "Report the result of a task"),
		route.OnLeader("POST /v1/tasks/checkpoint", route.Worker, route.JSON(a.putCheckpoint), "Report a checkpoint"),
		route.OnLeader("POST /v1/tasks/epochs", route.Worker, route.JSON(a.putEpochs), "Report epoch metrics"),
		route.OnLeader("POST /v1/tasks/usage", route.Worker, route.JSON(a.putUsage), "Report the CPU time and memory of a task"),
		route.OnLeader("POST /v1/tasks/plan", route.Worker, route.JSON(a.putPlan), "Report which data a stage plans to read"),
		route.OnLeader("POST /v1/tasks/progress", route.Worker, route.JSON(a.reportProgress), "Report the progress of a task"),
		route.OnLeader("POST /v1/tasks/muster", route.Worker, route.JSON(a.requestRound), "Report that a task is ready for the next training round"),
		route.OnLeader("POST /v1/tasks/ready", route.Worker, route.JSON(a.reportReady), "Report that a replica is ready"),
	}
}

func (a *api) reportResult(r *http.Request, q wire.TaskResult) (wire.Outcome, error) {
	if err := a.signModel(r.Context(), &q); err != nil {
		return wire.Outcome{}, err
	}
	q.Error = privacy.CutConsoleOutput(q.Error)
	return a.propose(r, wire.CmdTaskResult, q)
}

func (a *api) putUsage(r *http.Request, q wire.PutUsage) (wire.Outcome, error) {
	return a.propose(r, wire.CmdPutUsage, q)
}

func (a *api) putPlan(r *http.Request, q wire.PutPlan) (wire.Outcome, error) {
	return a.propose(r, wire.CmdPutPlan, q)
}

func (a *api) putCheckpoint(r *http.Request, q wire.PutCheckpoint) (wire.Outcome, error) {
	return a.propose(r, wire.CmdPutCheckpoint, q)
}

// reportProgress stores a task's progress and log lines. Progress with a stale token is ignored, unless the task has
// ended.
func (a *api) reportProgress(r *http.Request, q wire.Progress) (struct{}, error) {
	v := a.State.Read()
	k, ok := v.Task(nil, q.Task)
	if !ok {
		return struct{}{}, notFound("task", q.Task)
	}
	if len(q.Lines) > 0 {
		if err := a.Logs.Append(r.Context(), q.Task, indexOfLines(v, k, q), q.Lines); err != nil {
			return struct{}{}, err
		}
	}
	if k.Token == q.Token || k.Status.Final() {
		a.Progress.Put(q)
	}
	if k.Token == q.Token {
		a.RoundRequests.SetLinks(k, q.Links)
	}
	if q.Pace != nil && k.Token == q.Token {
		a.RoundRequests.AddPace(k, *q.Pace)
	}
	return struct{}{}, nil
}

// requestRound records that a task waits for its next round.
func (a *api) requestRound(_ *http.Request, q wire.RoundRequest) (struct{}, error) {
	if _, ok := a.State.Read().Task(nil, q.Task); !ok {
		return struct{}{}, notFound("task", q.Task)
	}
	a.RoundRequests.Add(q)
	return struct{}{}, nil
}
