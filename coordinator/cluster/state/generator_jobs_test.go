package state_test

import (
	"fmt"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/periodic"
	"cohort/coordinator/wire"
)

// drawJobFile returns the text of a job file. Pipelines with the same name build on each other.
func (g *generator) drawJobFile(name string) string {
	const (
		pipeline = "kind: pipeline\nmodel: {kind: rekt}\n"
		search   = "tune: {trials: 2, space: {train.lr: {low: 0.001, high: 0.01}}}\n"
		workers  = "train: {workers: {min: 1, max: 3}}\n"
	)
	attempts := "source: {kind: attempts}\n" + draw(g, "course: algebra\n", "course: algebra\n", "course: renamed\nkeep_history: true\n")
	upload := fmt.Sprintf("data: {events: 'sha256:%s'}\n", g.drawHash("events"))
	model := g.drawTrainedModel()
	promoted := fmt.Sprintf("register: {model: %s, promote: true}\n", model)
	withStarter := fmt.Sprintf("register: {model: %s, promote: true, starter: true}\ndeploy: {replicas: 2}\n", model)
	return "name: " + name + "\n" + draw(g,
		"kind: import\n"+upload,
		"kind: train\ntrain: {workers: 2}\n"+upload,
		"kind: score\nscore: {model: "+model+"}\n"+attempts,
		pipeline+upload+search,
		pipeline+upload+promoted+workers,
		pipeline+attempts+promoted+workers,
		pipeline+attempts+promoted+"fresh: true\n",
		pipeline+attempts+withStarter+workers,
	)
}

func (g *generator) drawJobName() string { return draw(g, "nightly", "weekly") }

func (g *generator) drawJob() *wire.Job { return drawRecord(g, g.view().Jobs(nil, 0)) }

func (g *generator) currentRun() expand.Run {
	return expand.Run{At: g.now, Level: g.view().Level(), State: g.view()}
}

func (g *generator) submitJob() {
	if g.oneIn(15) { // no job file expands to a gang at this feature level, but old logs have gangs
		g.request(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: g.newID("gang")}, Stages: []wire.Stage{gang(2)}})
		return
	}
	s, err := expand.Submit(g.drawJobFile(g.drawJobName()), g.currentRun())
	g.check(err)
	j := wire.Job{ID: g.newID("job"), Name: s.Spec.Name, Kind: s.Spec.Kind, Spec: s.Text, SpecHash: s.Hash()}
	if g.oneIn(15) { // the command is refused after it has stored the other stages
		s.Stages = append(s.Stages, batch("invalid", "nowhere"))
	}
	g.request(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: s.Stages, Deploy: g.drawDeploySettings()})
}

func (g *generator) stopJob() {
	g.request(wire.CmdStopJob, wire.StopJob{Job: drawRecord(g, g.view().OpenJobs()).ID})
}

func (g *generator) retryJob() {
	c := wire.RetryJob{Job: draw(g, g.drawJob().ID, g.drawJob().ID, g.drawVersion().Job)}
	if !g.oneIn(3) {
		c.From = drawRecord(g, g.view().Stages(nil, c.Job)).Name
	}
	c.As = g.newID("job")
	g.request(wire.CmdRetryJob, c)
}

func (g *generator) annotateJob() {
	j := g.drawJob()
	g.request(wire.CmdMarkJob, wire.MarkJob{Job: j.ID, Nickname: new(draw(g, "", "best")), Starred: new(g.oneIn(2))})
	g.request(wire.CmdRecordDownload, wire.RecordDownload{Job: j.ID, Dataset: g.drawDataset()})
	for _, exported := range g.view().ExportedDatasets() {
		g.propose(wire.CmdPutSuperset, wire.PutSuperset{ExportedDatasets: exported, Superset: exported.Datasets[0]})
	}
	g.propose(wire.CmdWarnJob, wire.WarnJob{Job: j.ID, Warning: "late"})
}

// deleteJob deletes one job for a user, or several for the retention policy.
func (g *generator) deleteJob() {
	c := wire.DeleteJobs{Jobs: []string{g.drawJob().ID}, ByRule: g.oneIn(2)}
	if c.ByRule {
		c.Jobs = append(c.Jobs, g.drawJob().ID, g.drawJob().ID, g.drawJob().ID)
	}
	g.request(wire.CmdDeleteJobs, c)
}

// deleteSurplus proposes any version and job for deletion, so Apply must protect the records that are needed.
func (g *generator) deleteSurplus() {
	v := g.drawVersion()
	pipeline := g.drawJobName()
	g.propose(wire.CmdDeleteJobs, wire.DeleteJobs{ByRule: true, Surplus: &wire.Surplus{
		JobFiles: map[string]string{pipeline: g.view().CurrentJobFile(pipeline).Hash},
		Versions: []wire.VersionRef{{Model: v.Model, Version: v.Version}},
		Jobs:     []string{v.Job, g.drawJob().ID},
	}})
}

func (g *generator) drawDataset() string { return drawRecord(g, g.view().Datasets(nil)).ID }

func (g *generator) deleteDataset() {
	id := g.drawDataset()
	c := wire.DeleteJobs{Datasets: []string{id}}
	if !g.oneIn(4) {
		c.Jobs = g.view().DatasetJobs(id)
	}
	g.request(wire.CmdDeleteJobs, c)
}

const cronPeriod = 3_600_000 // of the generated schedules, in milliseconds

func (g *generator) nextCronTime() int64 { return (g.now/cronPeriod + 1) * cronPeriod }

func (g *generator) putSchedule() {
	name := g.drawJobName()
	when := jobfile.ScheduleSpec{Cron: "@hourly", Overlap: draw(g, "skip", "queue", "stop")}
	s := wire.Schedule{Name: name, Spec: g.drawJobFile(name), When: when, Next: g.nextCronTime()}
	g.request(wire.CmdPutSchedule, wire.PutSchedule{Schedule: s, Deploy: g.drawDeploySettings()})
}

// controlSchedule pauses, resumes, deletes or triggers a schedule.
func (g *generator) controlSchedule() {
	s := draw(g, g.view().Schedules(nil)...)
	switch {
	case s == nil || strings.Contains(s.Spec, wire.ErasedFile): // a schedule cannot run without its upload
		g.putSchedule()
	case g.oneIn(3):
		g.request(wire.CmdSetSchedule, wire.SetSchedule{Name: s.Name, Paused: !s.Paused, Next: g.nextCronTime()})
	case g.oneIn(2):
		g.request(wire.CmdDeleteSchedule, wire.DeleteSchedule{Name: s.Name})
	default:
		j, stages, err := periodic.RunOf(s, wire.Firing{At: g.now, By: wire.ByTrigger}, g.currentRun())
		g.check(err)
		g.request(wire.CmdTriggerSchedule, wire.TriggerSchedule{Schedule: s.Name, At: g.now, Job: j, Stages: stages})
	}
}

// controlBackfill stops a running backfill, or else starts a backfill of two runs.
func (g *generator) controlBackfill() {
	if b := draw(g, g.view().OpenBackfills()...); b != nil {
		g.request(wire.CmdStopBackfill, wire.StopBackfill{ID: b.ID})
		return
	}
	s := drawRecord(g, g.view().Schedules(nil))
	from := g.nextCronTime() - 5*cronPeriod
	g.request(wire.CmdPutBackfill, wire.PutBackfill{Backfill: wire.Backfill{
		Schedule: s.Name, Spec: s.Spec, Cron: s.When.Cron, From: from, To: from + 2*cronPeriod,
		Next: from, Total: 2, Parallel: draw(g, 1, 2), StopOnFailure: g.oneIn(2),
	}})
}

// waitingPipeline takes a name and a model.
const waitingPipeline = `name: %s
kind: pipeline
schedule: {cron: "@hourly", min_new: 0.5, max_wait: 3h}
source: {kind: attempts}
model: {kind: rekt}
register: {model: %s, promote: true, keep: 1}
`

// startWaitingSchedule lets a schedule's first run succeed, and starts its second run, which may wait for more answers.
func (g *generator) startWaitingSchedule() {
	if g.hasWaited { // finishing all jobs too often would hide their overlaps
		return
	}
	name := g.drawJobName()
	when := jobfile.ScheduleSpec{Cron: "@hourly", Overlap: "stop"}
	s := wire.Schedule{Name: name, Spec: fmt.Sprintf(waitingPipeline, name, g.drawTrainedModel()), When: when.Filled(), Next: g.nextCronTime()}
	g.request(wire.CmdPutSchedule, wire.PutSchedule{Schedule: s})
	g.skipToNextRuns()
	g.finishJobs()
	g.skipToNextRuns()
	for range 3 { // the plan, the extraction and the validation
		g.runLeader()
		g.runWorkers(g.succeed)
	}
	g.noteWaitingRuns()
}

func (g *generator) skipToNextRuns() {
	g.now = g.nextCronTime()
	g.runSchedules() // queues the runs
	g.runSchedules() // starts them
}

// noteWaitingRuns sets g.hasWaited if schedule.min_new has made a schedule's newest run skip its training.
func (g *generator) noteWaitingRuns() {
	for _, schedule := range g.view().Schedules(nil) {
		s, ok := g.view().Stage(nil, schedule.Run, "validate")
		if ok && s.TrainingSkip != nil && strings.Contains(s.TrainingSkip.Reason, "min_new") {
			g.hasWaited = true
		}
	}
}
