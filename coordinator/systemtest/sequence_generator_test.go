package systemtest

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// A userOperation is an action of a user or an operator. The cluster may refuse it.
type userOperation struct {
	perform func(s *school, c *courseLedger, choice int) error
	// idle and busy are the operation's relative frequencies between jobs, and while a job is held.
	idle, busy int
}

var userOperations = map[string]userOperation{
	"enrol":   {(*school).enrol, 3, 1},
	"answer":  {(*school).answer, 3, 1},
	"resend":  {(*school).resend, 2, 1},
	"correct": {(*school).correct, 3, 1},
	"resolve": {(*school).resolveWrongKey, 3, 2},
	"undo":    {(*school).undoResolution, 3, 1},
	"erase":   {(*school).erase, 5, 8},

	"run":         {(*school).runPipeline, 5, 4},
	"cancel":      {(*school).cancelJob, 0, 4},
	"retry":       {(*school).retryJob, 6, 3},
	"schedule":    {(*school).changeSchedule, 3, 2},
	"import":      {(*school).importExport, 2, 1},
	"score":       {(*school).score, 2, 1},
	"download":    {(*school).downloadAnswers, 2, 2},
	"reproduce":   {(*school).reproduce, 3, 1},
	"delete-job":  {(*school).deleteJob, 2, 2},
	"delete-data": {(*school).deleteDataset, 2, 2},

	"retry-old":    {(*school).retryOldRun, 4, 2},
	"stop-rollout": {(*school).stopDuringRollout, 4, 0},

	"night":        {(*school).awaitScheduledRun, 3, 0},
	"retag":        {(*school).retagItems, 1, 0},
	"accept-drift": {(*school).acceptDrift, 1, 1},
	"delete-model": {(*school).deleteAllVersions, 1, 2},

	"export":        {(*school).extendExport, 6, 3},
	"rename":        {(*school).renamePipeline, 4, 2},
	"fresh":         {(*school).runFresh, 2, 1},
	"backfill":      {(*school).backfill, 2, 1},
	"benchmark":     {(*school).benchmark, 2, 2},
	"count":         {(*school).countAnswers, 2, 0},
	"features":      {(*school).runFeatures, 4, 2},
	"skip-features": {(*school).runWithoutFeatures, 1, 1},
	"erase-guest":   {(*school).eraseGuest, 2, 0},

	"failing-experiment":      {(*school).registerFailingVersion, 1, 0},
	"experiment":              {(*school).runRegisterOnly, 2, 1},
	"experiment-unregistered": {(*school).runUnregistered, 2, 1},
	"research":                {(*school).research, 2, 1},
	"experiment-release":      {(*school).runExperiment, 1, 1},

	"promote":        {(*school).promote, 2, 3},
	"rollback-model": {(*school).rollBackModel, 2, 4},
	"alias":          {(*school).setAlias, 1, 1},
	"delete-version": {(*school).deleteVersions, 2, 3},
	"mlflow-copy":    {(*school).copyThroughMLflow, 2, 1},
	"mlflow-edit":    {(*school).editThroughMLflow, 2, 1},

	"deploy":   {(*school).deploy, 4, 3},
	"redeploy": {(*school).deployUnnamed, 2, 1},
	"canary":   {(*school).deployCanary, 2, 2},
	"split":    {(*school).splitTraffic, 3, 2},
	"scale":    {(*school).scale, 3, 3},
	"rollback": {(*school).rollBackDeployment, 3, 8},
	"retire":   {(*school).stopIdleVersions, 2, 2},
	"undeploy": {(*school).undeploy, 1, 2},

	"gc":             {(*school).collectGarbage, 2, 2},
	"transfer":       {(*school).transferLeadership, 1, 2},
	"partition":      {(*school).partitionLeader, 1, 2},
	"restart":        {(*school).restartFromSnapshot, 3, 2},
	"restart-worker": {(*school).restartWorker, 1, 2},
	"outage":         {(*school).shutDownForHours, 2, 1},
	"restore":        {(*school).restoreBackup, 1, 1},

	"lake-week":       {perform: onLake((*school).runLakeWeek)},
	"lake-filter":     {perform: onLake((*school).editLakeFilter)},
	"lake-key":        {perform: onLake((*school).editLakeKey)},
	"lake-fresh":      {perform: onLake((*school).runLakeFresh)},
	"lake-experiment": {perform: onLake((*school).runLakeExperiment)},
	"lake-release":    {perform: onLake((*school).releaseLakeExperiment)},
	"lake-research":   {perform: onLake((*school).researchOnLake)},
	"lake-retry":      {perform: onLake((*school).retryLakeRun)},
	"lake-rename":     {perform: onLake((*school).renameLakePipeline)},
	"lake-race":       {perform: onLake((*school).raceLakeRuns)},
	"lake-erase":      {perform: onLake((*school).eraseLakeReceiver)},
	"lake-attempt":    {perform: onLake((*school).recordLakeAttempt)},

	"hold-extract":  {perform: holdAt("extract")},
	"hold-shard":    {perform: holdAt("shard")},
	"hold-train":    {perform: holdAt("train")},
	"hold-evaluate": {perform: holdAt("evaluate")},
	"hold-register": {perform: holdAt("register")},
	"hold-deploy":   {perform: holdAt("deploy")},
	"release":       {perform: (*school).release},
	"hurry":         {perform: (*school).hurry},
}

// sequenceGenerator draws the steps of a sequence.
type sequenceGenerator struct {
	chance *rand.Rand
	steps  userSteps
}

// generateSequence returns steps that deploy a trained model for each course, followed by at least length random steps.
// Most steps concern the same course, because faults arise where operations meet.
func generateSequence(seed uint64, length int) userSteps {
	g := sequenceGenerator{chance: rand.New(rand.NewPCG(seed, 7))}
	g.steps = userSteps{{"run", exportedCourse, 0}, {"run", liveCourse, 0}, {"enrol", liveCourse, 0}, {"run", liveCourse, 0}}
	favourite := schoolCourses[seed%2]
	for end := len(g.steps) + length; len(g.steps) < end; {
		course := g.oneOf(favourite, favourite, favourite, liveCourse, exportedCourse)
		switch g.chance.IntN(10) {
		case 0, 1:
			g.addOverlap(course)
		case 2:
			g.addRace(course)
		default:
			g.addWeighted(course, func(o userOperation) int { return o.idle })
		}
	}
	return g.steps
}

// addOverlap adds steps that start a job, and perform other operations while one of its stages is running.
func (g *sequenceGenerator) addOverlap(course string) {
	g.add("answer", course) // without new data, the stages would reuse cached results
	stage := g.oneOf("extract", "shard", "train", "evaluate", "evaluate", "register", "deploy")
	start := g.oneOf("run", "run", "run", "erase", "erase", "retry")
	if stage == "extract" { // the retraining after an erasure has no such stage
		start = "run"
	}
	g.add("hold-"+stage, course)
	g.add(start, course)
	for range 1 + g.chance.IntN(3) {
		g.addWeighted(course, func(o userOperation) int { return o.busy })
	}
	g.add("release", course)
}

// addRace adds an operation that starts background work, and a second operation that does not wait for that work.
func (g *sequenceGenerator) addRace(course string) {
	g.add("hurry", course)
	g.add(g.oneOf("erase", "erase", "run", "deploy", "rollback"), course)
	g.addWeighted(course, func(o userOperation) int { return o.idle + o.busy })
}

func (g *sequenceGenerator) addWeighted(course string, weight func(userOperation) int) {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(userOperations)) {
		names = append(names, slices.Repeat([]string{name}, weight(userOperations[name]))...)
	}
	name := g.oneOf(names...)
	g.add(name, course)
	if name == "retag" && g.chance.IntN(3) > 0 { // most users follow the error's advice at once
		g.add("accept-drift", course)
	}
}

func (g *sequenceGenerator) add(operation, course string) {
	g.steps = append(g.steps, userStep{operation, course, g.chance.IntN(100)})
}

func (g *sequenceGenerator) oneOf(names ...string) string { return names[g.chance.IntN(len(names))] }

func TestSequences_UseEveryOperationByDefault(t *testing.T) {
	t.Parallel()
	unused := maps.Clone(userOperations)
	for n := range uint64(sequenceSeeds) {
		for _, step := range generateSequence(n+1, sequenceLength) {
			delete(unused, step.operation)
		}
	}
	for name := range unused {
		if !strings.Contains(fixedSequences, " "+name+" ") {
			t.Errorf("no default seed uses the operation %s: add a sequence to testdata/sequences.txt", name)
		}
	}
}
