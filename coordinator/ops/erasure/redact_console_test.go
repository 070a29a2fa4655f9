package erasure_test

import (
	"strings"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestFind_CutsConsoleOutputFromStoredErrors(t *testing.T) {
	t.Parallel()
	const failure = "exec: sh tidy.sh: exit code 3: bad row of Grace Sample"
	c := newCluster(t)
	token := c.begin("j", stagekind.Exec, nil)
	c.apply(wire.CmdTaskResult, wire.TaskResult{Task: "j/s/0", Token: token, Cause: wire.CauseFatal, Error: failure})
	c.apply(wire.CmdPutAlerts, wire.PutAlerts{Alerts: []wire.Alert{{ID: "a", Rule: "r", Since: 1, Status: wire.AlertFiring, Text: failure}}})
	c.forget("0815")
	c.apply(wire.CmdErase, c.find().Erase)

	v := c.state.Read()
	job, _ := v.Job(nil, "j")
	stage, _ := v.Stage(nil, "j", "s")
	task, _ := v.Task(nil, "j/s/0")
	alert, _ := v.Alert(nil, "a")
	const want = "exit code 3" + privacy.LogHint
	for _, got := range []string{job.Reason, stage.Reason, task.Reason, task.Error, alert.Text} {
		if !strings.HasSuffix(got, want) {
			t.Errorf("text = %q, want the suffix %q", got, want)
		}
	}
	if got := len(c.find().Students); got != 1 {
		t.Errorf("completed students = %d, want 1", got)
	}
}
