package routes

import "cohort/coordinator/wire"

// callers is a set of kinds of callers.
type callers uint16

// The kinds of callers. The role node is three of them: what a worker may do is not for
// coordinators, and whoever has only a token to join may ask for a certificate and nothing else.
const (
	admin callers = 1 << iota
	operator
	viewer
	app
	worker
	coordinator
	joining
	stranger // has neither a token nor a certificate

	anyone    = admin | operator | viewer | app | worker | coordinator | joining | stranger
	known     = admin | operator | viewer | app | worker | coordinator
	readers   = admin | operator | viewer | worker | coordinator
	operators = admin | operator
)

// traits are what else the API has to know of a route.
type traits uint8

const (
	own            traits = 1 << iota // of a worker, about itself: no other worker may use it
	large                             // its body may be of any size and take any time
	readsStudents                     // its answers may be about students: requests are recorded, except those of nodes
	writesStudents                    // likewise, but it is answered even if it can't be recorded
	shared                            // pages of the origins that the coordinator's file names may use it
)

// route is all that the API and its description know of a route beside its handler.
type route struct {
	callers callers // who may use it
	traits  traits
	summary string // one line for the description; empty: of a page for browsers
	query   []parameter
	body    any // a value of the body's type, or a media; nil: there is none
	reply   any // likewise
}

// routes has all routes, those of services too. One without a row is for nobody.
var routes = map[string]route{ //nolint:gochecknoglobals // only read
	// no such page
	"/": {anyone, 0, "", nil, nil, nil},
	// the page, which asks for a token itself
	"GET /{$}": {anyone, 0, "", nil, nil, nil},
	// likewise
	"GET /assets/{file}": {anyone, 0, "", nil, nil, nil},
	// its service lets only operators write
	"/api/":             {readers, 0, "Below this path are the calls of MLflow's client, in its own protocol: \"cohort docs mlflow\"", nil, nil, anyJSON},
	"/ajax-api/":        {readers, 0, "The same calls, as MLflow's own page makes them", nil, nil, anyJSON},
	"GET /get-artifact": {readers, 0, "Redirect to an artifact of a run", []parameter{{"run_id", "", "of the run"}, {"path", "", "of the file"}}, nil, octets},
	"GET /model-versions/get-artifact": {readers, 0, "Redirect to a file of a version", []parameter{
		{"name", "", "of the model"}, {"version", 0, "its number"}, {"path", "", "of the file"},
	}, nil, octets},
	"GET /api/2.0/mlflow-artifacts/artifacts": {readers, 0, "List a folder of artifacts, for that client", []parameter{{"path", "", "of the folder"}}, nil, anyJSON},
	// its service gives the files of cohort's own models only to operators
	"GET /api/2.0/mlflow-artifacts/artifacts/{path...}":   {operators | viewer, readsStudents, "Read an artifact, for that client", nil, nil, octets},
	"PUT /api/2.0/mlflow-artifacts/artifacts/{path...}":   {operators, large, "Store an artifact, for that client", nil, octets, anyJSON},
	"POST /api/2.0/mlflow-artifacts/mpu/create/{path...}": {operators, 0, "Begin an upload in parts, for that client", nil, anyJSON, anyJSON},
	"PUT /api/2.0/mlflow-artifacts/parts":                 {operators, large, "Store a part of such an upload", nil, octets, anyJSON},

	"POST /endpoints/{model}/invocations": {operators | app, large | readsStudents, "The same as /invocations, for that client", nil, anyJSON, anyJSON},
	// for load balancers
	"/ping":                {anyone, 0, "Whether a model answers", []parameter{model}, nil, text},
	"/health":              {anyone, 0, "Whether a model answers", []parameter{model}, nil, text},
	"GET /live":            {anyone, 0, "Whether the coordinator itself runs; it needs no leader", nil, nil, wire.LiveReply{}},
	"GET /ready":           {anyone, 0, "Whether the cluster takes writes, and this coordinator has caught up; 503 with the reason if not", nil, nil, wire.ReadyReply{}},
	"/version":             {anyone, 0, "The release of the replica that answers", []parameter{model}, nil, text},
	"GET /v1/openapi.json": {anyone, 0, "This description", nil, nil, anyJSON},
	"GET /v1/status":       {known, 0, "Which coordinator answers, and which leads", nil, nil, wire.StatusReply{}},
	"GET /v1/checkup":      {readers, 0, "How a coordinator finds its machine, and its way to the others", []parameter{ports}, nil, wire.Checkup{}},
	"GET /v1/whoami":       {known, 0, "Who asks, and with which role", nil, nil, wire.WhoAmI{}},
	"GET /metrics":         {readers, 0, "Metrics in the text format of Prometheus", nil, nil, text},
	// certificates are no secret
	"GET /v1/ca":            {anyone, 0, "The authorities of the cluster's certificates", nil, nil, wire.CAReply{}},
	"POST /v1/ca/rotate":    {admin, 0, "Replace the authority", nil, wire.RotateCARequest{}, wire.SubmitReply{}},
	"POST /v1/certificates": {worker | coordinator | joining, 0, "A node gets its certificate", nil, wire.CertificateRequest{}, wire.CertificateReply{}},
	"GET /v1/login":         {anyone, 0, "Where people log in", nil, nil, wire.LoginInfo{}},
	// the ID token says who it is
	"POST /v1/login":      {anyone, 0, "Get a token for an ID token of the login provider", nil, wire.LoginRequest{}, wire.LoginReply{}},
	"POST /v1/login/code": {anyone, 0, "Get the ID token for a code, where the client at the provider has a secret", nil, wire.LoginCode{}, wire.LoginCodeReply{}},
	// likewise
	"POST /v1/login/device":       {anyone, 0, "Begin a login on another device, where the client at the provider has a secret", nil, nil, wire.LoginDevice{}},
	"POST /v1/login/device/token": {anyone, 0, "Get the ID token of a login on another device, or what it waits for", nil, wire.LoginDeviceCode{}, wire.LoginDeviceReply{}},
	// without hashes
	"GET /v1/tokens":              {admin | coordinator, 0, "List tokens, without their hashes", change, nil, []wire.Token{}},
	"POST /v1/tokens":             {admin, 0, "Create a token: the caller draws its secret and sends the hash", nil, wire.Token{}, wire.SubmitReply{}},
	"POST /v1/tokens/{id}/revoke": {admin, 0, "Revoke a token", nil, nil, wire.SubmitReply{}},

	// some hold students' data
	"GET /v1/blobs/{hash}":   {operators | worker | coordinator, readsStudents, "Read a stored file", nil, nil, octets},
	"HEAD /v1/blobs/{hash}":  {operators | worker | coordinator, 0, "Whether a file is stored", nil, nil, nil},
	"PUT /v1/blobs/{hash}":   {operators | worker | coordinator, large, "Store a file under the SHA-256 of its content", nil, octets, anyJSON},
	"GET /v1/copies":         {coordinator, 0, "List the files that this coordinator holds itself", []parameter{{"after", "", "the last hash of the page before"}}, nil, []string{}},
	"GET /v1/copies/{hash}":  {coordinator, 0, "Read a file that this coordinator holds itself", nil, nil, octets},
	"HEAD /v1/copies/{hash}": {coordinator, 0, "Whether this coordinator holds a file itself", nil, nil, nil},
	"PUT /v1/copies/{hash}":  {coordinator, large, "Store a file on this coordinator alone", nil, octets, anyJSON},

	"POST /v1/verify":        {admin, 0, "Verify and repair blobs on all coordinators; repeat with the response's next until it is empty", nil, wire.VerifyRequest{}, wire.VerifyReply{}},
	"POST /v1/copies/verify": {coordinator, 0, "Verify and repair some of this coordinator's own blobs", nil, wire.VerifyCopiesRequest{}, wire.VerifiedCopies{}},

	"GET /v1/coordinators":              {readers, 0, "List the coordinators", nil, nil, []wire.Coordinator{}},
	"POST /v1/coordinators/join":        {coordinator, 0, "A coordinator joins", nil, wire.JoinRequest{}, wire.JoinReply{}},
	"POST /v1/coordinators/cleaned":     {coordinator, 0, "A coordinator has nothing left of erased students on its disk", nil, wire.CleanedDisk{}, wire.SubmitReply{}},
	"POST /v1/coordinators/init":        {admin, 0, "Confirm a new cluster", nil, nil, wire.InitReply{}},
	"POST /v1/coordinators/transfer":    {admin, 0, "Have another coordinator lead", nil, wire.TransferRequest{}, wire.TransferReply{}},
	"POST /v1/coordinators/{id}/remove": {admin, 0, "Remove a coordinator for good", nil, nil, struct{}{}},
	"POST /v1/upgrade/finish":           {admin, 0, "Use what all coordinators know since an upgrade", nil, nil, wire.Upgrade{}},
	"GET /v1/snapshot":                  {admin | coordinator, readsStudents, "Everything that the cluster has acknowledged: a SnapshotPoint, the hashes of files, and the state, a line each", nil, nil, octets},
	"POST /v1/snapshot/saved":           {admin | coordinator, 0, "Report a backup that is known to be good", nil, wire.Backup{}, wire.SubmitReply{}},
	"POST /v1/snapshot/incomplete":      {admin | coordinator, 0, "Report a backup that lacks blobs", nil, wire.Backup{}, wire.SubmitReply{}},
	"POST /v1/snapshot/restore": {admin, large, "Restore a snapshot into an empty cluster", []parameter{
		{"check", false, "true: only whether the cluster is empty"}, {"index", 0, "that of the SnapshotPoint"}, {"sha256", "", "of the body"},
	}, octets, wire.RestoreReply{}},
	"POST /v1/clean":           {admin, 0, "Forget what the rules of retention name, and remove files that nothing needs", nil, wire.CleanRequest{}, wire.CleanReply{}},
	"POST /v1/forgotten":       {admin, writesStudents, "Forget students: their data are erased, and models that learned from them are trained again", nil, wire.ForgetStudentsRequest{}, wire.ForgottenReply{}},
	"POST /v1/forgotten/found": {admin, readsStudents, "What the cluster has of students, and would erase", nil, wire.ForgetStudentsRequest{}, wire.FoundStudents{}},
	"GET /v1/forgotten":        {admin | worker | coordinator, 0, "The students who are forgotten, as hashes, and what is still to be erased", nil, nil, wire.ForgottenReply{}},

	"POST /v1/blobs/{hash}/write-off": {admin, 0, "Continue without a file of which no coordinator has a good copy", nil, wire.WriteOffRequest{}, wire.WriteOffReply{}},

	"GET /v1/audit": {admin, 0, "Read the audit trail of this coordinator", []parameter{
		{"from", 0, "number of the first line"},
		{"last", 0, "only so many of the newest lines"},
		{"since", 0, "only later ones, in milliseconds since 1970"},
		{"student", "", "only lines about this student"},
		wait,
	}, nil, wire.AuditPage{}},
	"GET /v1/audit/verify": {admin, 0, "Check that nobody has changed the audit trail of this coordinator", nil, nil, wire.AuditCheck{}},
	"POST /v1/audit/head":  {coordinator, 0, "A coordinator commits where its audit trail ends", nil, wire.PutAudit{}, wire.SubmitReply{}},

	"GET /v1/overview": {readers, 0, "What is in production, what runs, and what waits for a person", change, nil, wire.Overview{}},
	"GET /v1/jobs": {readers, 0, "List jobs, the newest first", withChange(limit, parameter{"name", "", "only jobs of this name, with their stages"},
		parameter{"search", "", "only jobs whose id, nickname or note has this in it"}, parameter{"status", "", "only jobs of this status"},
		parameter{"since", "", "only jobs submitted within this time, such as 24h"}, parameter{"stages", 0, "how many stages of each job"},
		parameter{"starred", false, "true: only jobs with a star"}, parameter{"before", 0, "create_index of the last job of the page before"},
		parameter{"result", "", "only this member of each job's result, such as test; given once for each"}), nil, []wire.JobView{}},
	"POST /v1/jobs":      {operators, 0, "Run a job", nil, wire.SubmitRequest{}, wire.SubmitReply{}},
	"POST /v1/jobs/plan": {operators, 0, "What running a job would do", nil, wire.SubmitRequest{}, wire.PlanReply{}},
	"GET /v1/jobs/{job}": {readers, 0, "A job with its stages and results", withChange(parameter{"stages", "", "how many stages, or all; those that matter first"}), nil, wire.JobView{}},
	"GET /v1/jobs/{job}/logs": {readers, 0, "What a job's tasks have written", []parameter{
		{"from", 0, "next of the page before"}, {"wait", "", "how long to wait for a line, such as 30s"},
	}, nil, wire.LogsReply{}},
	"GET /v1/jobs/{job}/predictions": {
		operators, readsStudents, "What a job's tests have predicted of single answers: an Arrow stream for each test, one after the other. Its logit is that of a right answer's probability",
		[]parameter{{"format", "", "csv, json or parquet: one file with a row for each answer, instead"}},
		nil, octets,
	},
	"GET /v1/jobs/{job}/report":   {readers, 0, "The checks of a job's data, and how its model has predicted the test answers of each skill", nil, nil, wire.JobReport{}},
	"GET /v1/compare/differences": {readers, 0, "How the test AUC of runs differs from that of the first, with 95 % intervals", []parameter{{"job", "", "an id, a prefix of one, a name or a nickname; given once for each run"}}, nil, []wire.TestDifference{}},

	"POST /v1/columns":           {readers, 0, "Which columns of a log are the student, the skill and so on, by their names", nil, wire.ColumnsRequest{}, wire.ColumnsReply{}},
	"GET /v1/jobs/{job}/metrics": {readers, 0, "Metrics of a job's trainings by epoch", change, nil, wire.JobMetrics{}},
	"GET /v1/compare":            {readers, 0, "Runs side by side, with the settings that differ", withChange(parameter{"job", "", "an id, a prefix of one, or a name; given once for each run"}, parameter{"name", "", "the newest 200 runs of this name, instead"}, parameter{"epochs", "", "no leaves out the rows of epochs"}), nil, wire.Comparison{}},
	"POST /v1/jobs/{job}/stop":   {operators, 0, "Stop a job", nil, wire.StopRequest{}, wire.SubmitReply{}},
	"POST /v1/jobs/{job}/retry":  {operators, 0, "Take a job up again", nil, wire.RetryRequest{}, wire.SubmitReply{}},
	"POST /v1/jobs/{job}/marks":  {operators, 0, "Change a job's nickname, note or star, or dismiss it from the overview", nil, wire.MarkJob{}, wire.SubmitReply{}},
	"POST /v1/jobs/{job}/delete": {operators, 0, "Forget a job that has ended", nil, wire.DeleteRequest{}, wire.SubmitReply{}},

	"GET /v1/schedules":                            {readers, 0, "List schedules", change, nil, []wire.ScheduleView{}},
	"POST /v1/schedules":                           {operators, 0, "Create a schedule, or change one", nil, wire.ScheduleRequest{}, wire.SubmitReply{}},
	"GET /v1/schedules/{name}":                     {readers, 0, "A schedule with its next runs", change, nil, wire.ScheduleView{}},
	"POST /v1/schedules/{name}/pause":              {operators, 0, "Start no more runs", nil, wire.CheckRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/resume":             {operators, 0, "Start runs again", nil, wire.CheckRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/delete":             {operators, 0, "Delete a schedule", nil, wire.CheckRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/trigger":            {operators, 0, "Start a run now", nil, nil, wire.TriggerReply{}},
	"POST /v1/schedules/{name}/backfill":           {operators, 0, "Start the runs of a time in the past", nil, wire.BackfillRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/backfill/plan":      {operators, 0, "What that would run", nil, wire.BackfillRequest{}, wire.BackfillPlan{}},
	"POST /v1/schedules/{name}/backfill/{id}/stop": {operators, 0, "Stop a backfill", nil, wire.StopRequest{}, wire.SubmitReply{}},
	"GET /v1/studies":                              {readers, 0, "List studies of hyperparameters, the newest first, without trials", withChange(limit), nil, []wire.StudyView{}},
	"GET /v1/studies/{job}":                        {readers, 0, "A study with its trials", change, nil, wire.StudyView{}},

	"GET /v1/models":                            {readers, 0, "List models", change, nil, []wire.Model{}},
	"GET /v1/models/{model}":                    {readers, 0, "A model with its versions", change, nil, wire.ModelView{}},
	"GET /v1/models/{model}/versions/{version}": {readers, 0, "A version with its evaluation; version is a number, a stage or an alias", change, nil, wire.VersionView{}},
	"GET /v1/models/{model}/history":            {readers, 0, "Who moved which version where, and when", withChange(parameter{"at", "", "only until then, such as 2006-01-02T15:04:05Z"}), nil, wire.HistoryReply{}},
	// a register stage promotes
	"POST /v1/models/{model}/promote":   {operators | worker, 0, "Move a version to a stage", nil, wire.Promote{}, wire.Outcome{}},
	"POST /v1/models/{model}/rollback":  {operators, 0, "Take the version before into production again", nil, wire.Promote{}, wire.Outcome{}},
	"POST /v1/models/{model}/alias":     {operators, 0, "Give a version a name", nil, wire.SetModel{}, wire.Outcome{}},
	"POST /v1/models/{model}/notes":     {operators, 0, "Write a model's notes", nil, wire.SetModel{}, wire.Outcome{}},
	"POST /v1/models/{model}/delete":    {operators, 0, "Delete a version", nil, wire.DeleteVersion{}, wire.Outcome{}},
	"POST /v1/models/{model}/reproduce": {operators, 0, "Make a version again from its record", nil, wire.ReproduceRequest{}, wire.SubmitReply{}},
	"GET /v1/evaluations/{job}/{stage}": {readers, 0, "What an evaluation has measured", change, nil, wire.Evaluation{}},
	"GET /v1/keys":                      {readers, 0, "List the public keys that sign models", change, nil, []wire.SigningKey{}},

	"GET /v1/models/{model}/versions/{version}/evaluation": {readers, 0, "A version's evaluation with calibration and ROC curves, and the measures of each skill", nil, nil, wire.EvaluationReport{}},
	"GET /v1/models/{model}/versions/{version}/advice":     {readers, 0, "Whether a version should be retrained, and why", nil, nil, wire.VersionAdvice{}},

	"GET /v1/deployments":         {readers, 0, "List deployments", change, nil, []wire.DeploymentView{}},
	"GET /v1/deployments/{model}": {readers, 0, "A deployment with its traffic and live statistics", change, nil, wire.DeploymentView{}},
	// a deploy stage starts it
	"POST /v1/deployments/{model}/start":    {operators | worker, 0, "Deploy a version", nil, wire.DeployRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/promote":  {operators, 0, "Give the new version all traffic now", nil, wire.TrafficRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/rollback": {operators, 0, "Give the version before all traffic again", nil, wire.TrafficRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/traffic":  {operators, 0, "Divide the traffic by hand", nil, wire.TrafficRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/stop":     {operators, 0, "End a deployment", nil, wire.UndeployRequest{}, wire.Outcome{}},

	"GET /v1/alerts":             {readers, 0, "List alerts: open ones, then those that ended last", withChange(parameter{"ended", 0, "how many that have ended"}), nil, []wire.AlertView{}},
	"GET /v1/alerts/{id}":        {readers, 0, "An alert", change, nil, wire.AlertView{}},
	"POST /v1/alerts/{id}/ack":   {operators, 0, "Say that somebody looks after an alert", nil, wire.AckRequest{}, wire.SubmitReply{}},
	"GET /v1/alert-settings":     {admin, 0, "Who is notified of what, if the coordinators' files do not say it", nil, nil, wire.AlertSettings{}},
	"PUT /v1/alert-settings":     {admin, 0, "Say who is notified of what", nil, wire.PutAlertSettings{}, wire.Outcome{}},
	"GET /v1/silences":           {readers, 0, "List silences", change, nil, []wire.Silence{}},
	"POST /v1/silences":          {operators, 0, "Notify nobody of some alerts for a while", nil, wire.SilenceRequest{}, wire.SubmitReply{}},
	"POST /v1/silences/{id}/end": {operators, 0, "End a silence", nil, nil, wire.SubmitReply{}},

	"GET /v1/nodes":                  {readers, 0, "List workers", change, nil, []wire.NodeView{}},
	"GET /v1/nodes/{node}":           {readers, 0, "A worker with its tasks", change, nil, wire.NodeView{}},
	"POST /v1/nodes/{node}/register": {worker, own, "A worker registers", nil, wire.Node{}, wire.RegisterReply{}},
	"POST /v1/nodes/{node}/renew":    {worker, own, "A worker renews its lease", nil, wire.RenewRequest{}, wire.RenewReply{}},
	"GET /v1/nodes/{node}/tasks":     {worker, own, "What a worker should run", withChange(parameter{"session", "", "of the worker's registration"}), nil, wire.TasksReply{}},
	"POST /v1/nodes/{node}/drain":    {operators | worker, own, "Give a worker no more tasks", nil, nil, wire.SubmitReply{}},
	"POST /v1/nodes/{node}/undrain":  {operators, 0, "Give a worker tasks again", nil, nil, wire.SubmitReply{}},
	"POST /v1/tasks/result":          {worker, 0, "A worker reports the end of a task", nil, wire.TaskResult{}, wire.Outcome{}},
	"POST /v1/tasks/checkpoint":      {worker, 0, "A worker reports a checkpoint", nil, wire.PutCheckpoint{}, wire.Outcome{}},
	"POST /v1/tasks/epochs":          {worker, 0, "A worker reports the metrics of epochs", nil, wire.PutEpochs{}, wire.Outcome{}},
	"POST /v1/tasks/plan":            {worker, 0, "A worker reports how a stage is divided", nil, wire.PutPlan{}, wire.Outcome{}},
	"POST /v1/tasks/progress":        {worker, 0, "A worker reports how far a task is", nil, wire.Progress{}, struct{}{}},
	"POST /v1/tasks/muster":          {worker, 0, "A task is ready for the next round of a training", nil, wire.RoundRequest{}, struct{}{}},
	"POST /v1/tasks/ready":           {worker, 0, "A replica is ready", nil, wire.TaskReady{}, wire.Outcome{}},

	"GET /v1/datasets":              {readers, 0, "List data sets", change, nil, []wire.Dataset{}},
	"GET /v1/datasets/{id}":         {readers, 0, "A data set", change, nil, wire.Dataset{}},
	"GET /v1/datasets/{id}/counts":  {readers, 0, "A data set's answers by month, skill and student; the first request reads all of it", nil, nil, wire.DatasetCounts{}},
	"GET /v1/datasets/{id}/lineage": {readers, 0, "A data set's source and columns, what was left out, and the jobs that used it", change, nil, wire.DatasetLineage{}},
	"POST /v1/datasets/{id}/delete": {operators, 0, "Forget a data set", nil, wire.DeleteRequest{}, wire.SubmitReply{}},
	"GET /v1/features":              {readers, 0, "List feature sets, the newest of each pipeline", withChange(parameter{"all", "", "1: all of them"}), nil, []wire.FeatureSet{}},
	"GET /v1/features/diff":         {readers, 0, "What differs between two feature sets", []parameter{{"a", "", "a set or a pipeline"}, {"b", "", "another"}}, nil, wire.FeatureDiff{}},
	"GET /v1/features/{id}":         {readers, 0, "A feature set; id may be a pipeline's name, for its newest", nil, nil, wire.FeatureSetView{}},
	"GET /v1/features/{id}/students/{student}": {operators, readsStudents, "A student's features; the id is masked as in the set", []parameter{
		{"cut", 0, "only from events before then, in microseconds since 1970"}, {"events", 0, "how many of the last events, too"},
	}, nil, wire.StudentFeatures{}},

	"/invocations": {operators | app, large | readsStudents | shared, "Predictions for sequences of answers, in MLflow's scoring protocol; CSV is taken, too", []parameter{
		model,
		{"at", "", "date of the next question, such as 2027-06-14; the default is right after each student's last answer"},
		{"zone", "", "time zone of that date and of times without an offset, such as Europe/Berlin; the default is UTC"},
	}, anyJSON, anyJSON},
	// one that goes back to its cluster sends those that it took meanwhile
	"POST /v1/students/{student}/attempts": {
		operators | app | coordinator, large | writesStudents | shared, "Record answers of a student, and get the model's prediction after the last; 202: they are recorded, and no model answered",
		[]parameter{model},
		either{wire.AttemptRequest{}, struct {
			Attempts []wire.AttemptRequest `json:"attempts"`
		}{}},
		wire.AttemptsReply{},
	},
	"PUT /v1/students/{student}/attempts/{id}": {
		operators | app | coordinator, writesStudents | shared, "Correct an answer that was recorded with this id, or record it; 202: no model answered",
		[]parameter{model},
		wire.AttemptRequest{},
		wire.AttemptsReply{},
	},
	"GET /v1/students": {operators | app, readsStudents | shared, "List the students who have answered something, by masked id", []parameter{limit, {"after", "", "next of the page before"}}, nil, wire.StudentsReply{}},
	"GET /v1/students/{student}": {operators | app, readsStudents | shared, "A student's mastery now, and the answers that led to it, the newest first", []parameter{
		limit,
		{"before", 0, "older of the page before"},
		model,
		{"at", "", "what the student will know then, such as 2027-06-14, if nothing is practised until then; without it now"},
		{"zone", "", "time zone in which that date begins, such as Europe/Berlin; without it UTC"},
	}, nil, wire.StudentView{}},
	"POST /v1/students/{student}/next": {operators | app, readsStudents | shared, "Which of some questions a student should get next, and why", []parameter{model}, wire.NextRequest{}, wire.NextReply{}},
	"POST /v1/students/standing": {operators | app, readsStudents | shared, "Where each student of a class stands", []parameter{
		model,
		{"at", "", "the same as at in the body"},
		{"zone", "", "the same as zone in the body"},
	}, wire.StandingsRequest{}, wire.StandingsReply{}},
	"GET /v1/models/{model}/live": {readers, 0, "How a model has predicted the answers that came in", []parameter{
		{"version", 0, "a version; without it that with most of the traffic"}, {"days", 0, "how many of the last days; without it 28"},
	}, nil, wire.LiveReport{}},
	"GET /v1/items":          {operators | app, readsStudents | shared, "How questions were answered since the model was deployed, those first that are farthest from what it expects", []parameter{model, limit}, nil, wire.ItemsReply{}},
	"GET /v1/gateway/status": {readers, 0, "How this coordinator's gateway fares", nil, nil, wire.GatewayStatus{}},
	"POST /v1/gateway/stats": {coordinator, 0, "A gateway reports its statistics to the leader", nil, wire.GatewayReport{}, nil},
	"POST /v1/attempts/seal": {worker, 0, "Seal the log of attempts, and list its segments", []parameter{{"after", 0, "only segments with later attempts than this one"}}, nil, wire.SealReply{}},
	"GET /v1/attempts":       {readers, 0, "Where the log of attempts stands", nil, nil, wire.AttemptLog{}},

	"GET /v1/students/{student}/certificate": {admin, readsStudents, "The signed certificate that a student is forgotten; 409 says what is still missing", nil, nil, wire.SignedErasure{}},
}

// callersOf are the kinds of callers that have a role.
var callersOf = map[wire.Access]callers{ //nolint:gochecknoglobals // only read
	wire.AccessAdmin: admin, wire.AccessOperator: operator, wire.AccessViewer: viewer, wire.AccessApp: app,
	"": stranger,
}
