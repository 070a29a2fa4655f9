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
	idempotent                        // it is retried if the leader changes
	readOnly                          // it commits nothing although its method is POST, so the leadership must be verified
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
	"/api/":             {readers, 0, "MLflow REST API: the routes under this path implement MLflow's protocol (see \"cohort docs mlflow\")", nil, nil, anyJSON},
	"/ajax-api/":        {readers, 0, "MLflow REST API under the path that MLflow's web UI uses", nil, nil, anyJSON},
	"GET /get-artifact": {readers, 0, "Redirect to an artifact of an MLflow run", []parameter{{"run_id", "", "ID of the run."}, {"path", "", "Path of the file."}}, nil, octets},
	"GET /model-versions/get-artifact": {readers, 0, "Redirect to a file of a model version", []parameter{
		{"name", "", "Name of the model."}, {"version", 0, "Version number."}, {"path", "", "Path of the file."},
	}, nil, octets},
	"GET /api/2.0/mlflow-artifacts/artifacts": {readers, 0, "List a directory of MLflow artifacts", []parameter{{"path", "", "Path of the directory."}}, nil, anyJSON},
	// its service gives the files of cohort's own models only to operators
	"GET /api/2.0/mlflow-artifacts/artifacts/{path...}":   {operators | viewer, readsStudents, "Download an MLflow artifact", nil, nil, octets},
	"PUT /api/2.0/mlflow-artifacts/artifacts/{path...}":   {operators, large, "Upload an MLflow artifact", nil, octets, anyJSON},
	"POST /api/2.0/mlflow-artifacts/mpu/create/{path...}": {operators, 0, "Start a multipart upload of an MLflow artifact", nil, anyJSON, anyJSON},
	"PUT /api/2.0/mlflow-artifacts/parts":                 {operators, large, "Upload one part of a multipart upload", nil, octets, anyJSON},

	"POST /endpoints/{model}/invocations": {operators | app, large | readsStudents, "Get predictions through MLflow's deployments client; equivalent to /invocations", nil, anyJSON, anyJSON},
	// for load balancers
	"/ping":                {anyone, 0, "Check whether a model is serving", []parameter{model}, nil, text},
	"/health":              {anyone, 0, "Check whether a model is serving", []parameter{model}, nil, text},
	"GET /live":            {anyone, 0, "Liveness probe: check that the coordinator is running, with or without a leader", nil, nil, wire.LiveReply{}},
	"GET /ready":           {anyone, 0, "Readiness probe: check that the cluster accepts writes, and that this coordinator has caught up, can write to its disk, and is not rebuilding its attempt index. If not, the response has status 503 and gives the reason", nil, nil, wire.ReadyReply{}},
	"GET /serving":         {anyone, 0, "Load balancer probe: check that this coordinator has caught up since its start and is not shutting down. It needs no quorum", nil, nil, wire.ServingReply{}},
	"/version":             {anyone, 0, "Get the cohort release of the serving replica", []parameter{model}, nil, text},
	"GET /v1/openapi.json": {anyone, 0, "Get this OpenAPI description", nil, nil, anyJSON},
	"GET /v1/status":       {known, 0, "Get the status of the responding coordinator and the current leader", nil, nil, wire.StatusReply{}},
	"GET /v1/checkup":      {readers, 0, "Check a coordinator's machine and its connectivity to the other coordinators", []parameter{ports}, nil, wire.Checkup{}},
	"GET /v1/whoami":       {known, 0, "Get the caller's identity and role", nil, nil, wire.WhoAmI{}},
	"GET /metrics":         {readers, 0, "Get metrics in the Prometheus text format", nil, nil, text},
	// certificates are no secret
	"GET /v1/ca": {anyone, 0, "List the cluster's certificate authorities (CAs)", nil, nil, wire.CAReply{}},
	"GET /v1/ca/proof": {anyone, 0, "Get proof of the cluster's certificate authority (CA) for the holder of a static token", []parameter{
		{"nonce", "", "Random string that the client chose."}, {"challenge", "", "HMAC of the nonce under a key derived from the token."},
	}, nil, wire.CAProof{}},
	"POST /v1/ca/rotate":    {admin, 0, "Rotate the certificate authority (CA)", nil, wire.RotateCARequest{}, wire.SubmitReply{}},
	"POST /v1/certificates": {worker | coordinator | joining, 0, "Issue a certificate to a node", nil, wire.CertificateRequest{}, wire.CertificateReply{}},
	"GET /v1/login":         {anyone, 0, "Get the single sign-on (OpenID Connect) settings", nil, nil, wire.LoginInfo{}},
	// the ID token says who it is
	"POST /v1/login":      {anyone, 0, "Exchange an ID token from the login provider for a cohort token", nil, wire.LoginRequest{}, wire.LoginReply{}},
	"POST /v1/login/code": {anyone, 0, "Exchange an authorization code for an ID token (for OpenID Connect clients with a secret)", nil, wire.LoginCode{}, wire.LoginCodeReply{}},
	// likewise
	"POST /v1/login/device":       {anyone, 0, "Start a device login (for OpenID Connect clients with a secret)", nil, nil, wire.LoginDevice{}},
	"POST /v1/login/device/token": {anyone, 0, "Poll a device login for its ID token", nil, wire.LoginDeviceCode{}, wire.LoginDeviceReply{}},
	// without hashes
	"GET /v1/tokens":              {admin | coordinator, 0, "List tokens, without their hashes", change, nil, []wire.Token{}},
	"POST /v1/tokens":             {admin, 0, "Create a token; the caller generates the secret and sends its hash", nil, wire.Token{}, wire.SubmitReply{}},
	"POST /v1/tokens/{id}/revoke": {admin, 0, "Revoke a token", nil, nil, wire.SubmitReply{}},

	// some hold students' data
	"GET /v1/blobs/{hash}":   {operators | worker | coordinator, readsStudents, "Download a blob", nil, nil, octets},
	"HEAD /v1/blobs/{hash}":  {operators | worker | coordinator, 0, "Check whether a blob exists", nil, nil, nil},
	"PUT /v1/blobs/{hash}":   {operators | worker | coordinator, large, "Upload a blob under the SHA-256 hash of its content", nil, octets, anyJSON},
	"GET /v1/copies":         {coordinator, 0, "List the blobs stored on this coordinator", []parameter{{"after", "", "Pagination: the last hash of the previous page."}}, nil, []string{}},
	"GET /v1/copies-digests": {coordinator, 0, "Get a digest of this coordinator's blobs for each two-digit hash prefix", nil, nil, map[string]string{}},
	"GET /v1/copies/{hash}":  {coordinator, 0, "Download a blob from this coordinator's own storage", nil, nil, octets},
	"HEAD /v1/copies/{hash}": {coordinator, 0, "Check whether this coordinator stores a blob", nil, nil, nil},
	"PUT /v1/copies/{hash}":  {coordinator, large, "Store a blob on this coordinator only", nil, octets, anyJSON},

	"POST /v1/verify":        {admin, 0, "Verify and repair blobs on all coordinators. Repeat the request with the response's `next` field until that field is empty", nil, wire.VerifyRequest{}, wire.VerifyReply{}},
	"POST /v1/copies/verify": {coordinator, 0, "Verify and repair a batch of this coordinator's blobs", nil, wire.VerifyCopiesRequest{}, wire.VerifiedCopies{}},

	"GET /v1/coordinators":              {readers, 0, "List coordinators", nil, nil, []wire.Coordinator{}},
	"POST /v1/coordinators/join":        {coordinator, 0, "Join a coordinator to the cluster", nil, wire.JoinRequest{}, wire.JoinReply{}},
	"POST /v1/coordinators/cleaned":     {coordinator, 0, "Report that a coordinator's disk no longer holds data of erased students", nil, wire.CleanedDisk{}, wire.SubmitReply{}},
	"POST /v1/coordinators/init":        {admin, 0, "Confirm a newly bootstrapped cluster", nil, nil, wire.InitReply{}},
	"POST /v1/coordinators/transfer":    {admin, 0, "Transfer leadership to another coordinator", nil, wire.TransferRequest{}, wire.TransferReply{}},
	"POST /v1/coordinators/{id}/remove": {admin, 0, "Remove a coordinator permanently", nil, nil, struct{}{}},
	"POST /v1/upgrade/finish":           {admin, 0, "Finish an upgrade by raising the cluster's feature level", nil, nil, wire.Upgrade{}},
	"GET /v1/snapshot":                  {admin | coordinator, readsStudents, "Download a snapshot of all acknowledged writes: a SnapshotPoint, the blob hashes and the state, one entry per line", nil, nil, octets},
	"POST /v1/snapshot/saved":           {admin | coordinator, 0, "Report a verified backup", nil, wire.Backup{}, wire.SubmitReply{}},
	"POST /v1/snapshot/incomplete":      {admin | coordinator, 0, "Report a backup with missing blobs", nil, wire.Backup{}, wire.SubmitReply{}},
	"POST /v1/snapshot/restore": {admin, large, "Restore a snapshot into an empty cluster", []parameter{
		{"check", false, "If true, only check whether the cluster is empty."}, {"index", 0, "The index in the snapshot's SnapshotPoint."}, {"sha256", "", "SHA-256 hash of the request body."},
	}, octets, wire.RestoreReply{}},
	"POST /v1/clean":           {admin, 0, "Apply the retention rules and delete unreferenced blobs", nil, wire.CleanRequest{}, wire.CleanReply{}},
	"POST /v1/forgotten":       {admin, writesStudents, "Erase students' data and retrain the models that were trained on it", nil, wire.ForgetStudentsRequest{}, wire.ForgottenReply{}},
	"POST /v1/forgotten/found": {admin, readsStudents | readOnly, "Preview an erasure: list the data that the cluster holds about students", nil, wire.ForgetStudentsRequest{}, wire.FoundStudents{}},
	"GET /v1/forgotten":        {admin | worker | coordinator, 0, "List erased students (as hashes) and the erasure work that remains", nil, nil, wire.ForgottenReply{}},

	"POST /v1/blobs/{hash}/write-off": {admin, 0, "Mark a blob as permanently lost. The blob must be missing or corrupt on every coordinator", nil, wire.WriteOffRequest{}, wire.WriteOffReply{}},

	"GET /v1/coordinators/{id}/checkup":      {readers, 0, "Relay /v1/checkup to the specified coordinator", []parameter{ports}, nil, wire.Checkup{}},
	"GET /v1/coordinators/{id}/audit":        {admin, 0, "Relay /v1/audit to the specified coordinator", auditParameters(), nil, wire.AuditPage{}},
	"GET /v1/coordinators/{id}/audit/verify": {admin, 0, "Relay /v1/audit/verify to the specified coordinator", nil, nil, wire.AuditCheck{}},

	"GET /v1/debug/pprof/{profile}": {admin, 0, "Get a pprof profile of this coordinator: profile (CPU), heap, allocs, goroutine or threadcreate", profileParameters(), nil, octets},
	"GET /v1/debug/config":          {admin, 0, "Get this coordinator's configuration, without secrets", nil, nil, anyJSON},
	"GET /v1/debug/logs":            {admin, 0, "Get this coordinator's recent log records as JSON lines, with free text redacted", nil, nil, text},
	"GET /v1/debug/metrics":         {admin, 0, "Get this coordinator's metrics; equivalent to /metrics", nil, nil, text},

	"GET /v1/coordinators/{id}/debug/pprof/{profile}": {admin, 0, "Relay a request for a pprof profile to the specified coordinator", profileParameters(), nil, octets},
	"GET /v1/coordinators/{id}/debug/config":          {admin, 0, "Relay /v1/debug/config to the specified coordinator", nil, nil, anyJSON},
	"GET /v1/coordinators/{id}/debug/logs":            {admin, 0, "Relay /v1/debug/logs to the specified coordinator", nil, nil, text},
	"GET /v1/coordinators/{id}/debug/metrics":         {admin, 0, "Relay /v1/debug/metrics to the specified coordinator", nil, nil, text},

	"GET /v1/audit":        {admin, 0, "Read this coordinator's audit trail", auditParameters(), nil, wire.AuditPage{}},
	"GET /v1/audit/verify": {admin, 0, "Verify the integrity of this coordinator's audit trail", nil, nil, wire.AuditCheck{}},
	"POST /v1/audit/head":  {coordinator, 0, "Commit the head of a coordinator's audit trail", nil, wire.PutAudit{}, wire.SubmitReply{}},

	"GET /v1/overview": {readers, 0, "Get an overview: production models, active jobs and items that need attention", change, nil, wire.Overview{}},
	"GET /v1/jobs": {readers, 0, "List jobs, newest first", withChange(limit, parameter{"name", "", "Return only jobs with this name, and include their stages."},
		parameter{"search", "", "Return only jobs whose id, nickname or note contains this text."}, parameter{"status", "", "Return only jobs with this status."},
		parameter{"since", "", "Return only jobs submitted within this duration, such as 24h."}, parameter{"stages", 0, "Number of stages to include for each job."},
		parameter{"starred", false, "If true, return only starred jobs."}, parameter{"before", 0, "Pagination: the create_index of the last job on the previous page."},
		parameter{"result", "", "Include only this field of each job's result, such as `test`. Repeat the parameter for several fields."}), nil, []wire.JobView{}},
	"POST /v1/jobs":      {operators, 0, "Submit a job", nil, wire.SubmitRequest{}, wire.SubmitReply{}},
	"POST /v1/jobs/plan": {operators, readOnly, "Plan a job without running it (dry run)", nil, wire.SubmitRequest{}, wire.PlanReply{}},
	"GET /v1/jobs/{job}": {readers, 0, "Get a job with its stages and results", withChange(parameter{"stages", "", "Number of stages to include, or `all`. The most relevant stages are chosen first."}), nil, wire.JobView{}},
	"GET /v1/jobs/{job}/logs": {readers, 0, "Read a job's logs", []parameter{
		{"from", 0, "Pagination: pass the `next` field of the previous response."}, {"wait", "", "Maximum time to wait for a new line, such as 30s."},
	}, nil, wire.LogsReply{}},
	"GET /v1/jobs/{job}/predictions": {
		operators, readsStudents, "Download a job's per-answer test predictions: one Arrow stream per test, concatenated. The logit column is the logit of P(correct)",
		[]parameter{
			{"format", "", "Return a single csv, json or parquet file with one row per answer instead of Arrow streams."},
			{"ids", false, "Include the id column in Arrow streams if the answers have IDs. The other formats always include it."},
		},
		nil, octets,
	},
	"GET /v1/jobs/{job}/scores": {
		operators, readsStudents, "Download a job's scores, with one row per student and practised skill. Erasure certificates list the download",
		[]parameter{{"format", "", "File format: parquet or csv. The default is the job's `score.format`."}},
		nil, octets,
	},
	"GET /v1/jobs/{job}/report":   {readers, 0, "Get a job's data quality checks and its test metrics by skill", nil, nil, wire.JobReport{}},
	"GET /v1/compare/differences": {readers, 0, "Compare the test AUC of runs with that of the first run, with 95 % confidence intervals", []parameter{{"job", "", "Job id, id prefix, name or nickname. Repeat the parameter for each run."}}, nil, []wire.TestDifference{}},

	"POST /v1/columns":           {readers, 0, "Detect the student, skill and other columns of an event log from the column names", nil, wire.ColumnsRequest{}, wire.ColumnsReply{}},
	"GET /v1/jobs/{job}/metrics": {readers, 0, "Get a job's training metrics by epoch", change, nil, wire.JobMetrics{}},
	"GET /v1/compare":            {readers, 0, "Compare runs and list the settings that differ", withChange(parameter{"job", "", "Job id, id prefix or name. Repeat the parameter for each run."}, parameter{"name", "", "Compare the newest 200 runs with this name instead of individual jobs."}, parameter{"epochs", "", "Set to `no` to omit the per-epoch metrics."}), nil, wire.Comparison{}},
	"POST /v1/jobs/{job}/stop":   {operators, 0, "Stop a job", nil, wire.StopRequest{}, wire.SubmitReply{}},
	"POST /v1/jobs/{job}/retry":  {operators, 0, "Retry a job", nil, wire.RetryRequest{}, wire.SubmitReply{}},
	"POST /v1/jobs/{job}/marks":  {operators, 0, "Change a job's nickname, note or star, or dismiss it from the overview", nil, wire.MarkJob{}, wire.SubmitReply{}},
	"POST /v1/jobs/{job}/delete": {operators, 0, "Delete a finished job", nil, wire.DeleteRequest{}, wire.SubmitReply{}},

	"GET /v1/schedules":                            {readers, 0, "List schedules", change, nil, []wire.ScheduleView{}},
	"POST /v1/schedules":                           {operators, 0, "Create or update a schedule", nil, wire.ScheduleRequest{}, wire.SubmitReply{}},
	"GET /v1/schedules/{name}":                     {readers, 0, "Get a schedule with its upcoming runs", change, nil, wire.ScheduleView{}},
	"POST /v1/schedules/{name}/pause":              {operators, 0, "Pause a schedule", nil, wire.CheckRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/resume":             {operators, 0, "Resume a schedule", nil, wire.CheckRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/delete":             {operators, 0, "Delete a schedule", nil, wire.CheckRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/trigger":            {operators, 0, "Trigger a run of a schedule now", nil, nil, wire.TriggerReply{}},
	"POST /v1/schedules/{name}/backfill":           {operators, 0, "Start a backfill: run a schedule for a past time range", nil, wire.BackfillRequest{}, wire.SubmitReply{}},
	"POST /v1/schedules/{name}/backfill/plan":      {operators, readOnly, "Plan a backfill without running it (dry run)", nil, wire.BackfillRequest{}, wire.BackfillPlan{}},
	"POST /v1/schedules/{name}/backfill/{id}/stop": {operators, 0, "Stop a backfill", nil, wire.StopRequest{}, wire.SubmitReply{}},
	"GET /v1/studies":                              {readers, 0, "List hyperparameter searches (studies), newest first, without their trials", withChange(limit), nil, []wire.StudyView{}},
	"GET /v1/studies/{job}":                        {readers, 0, "Get a hyperparameter search (study) with its trials", change, nil, wire.StudyView{}},

	"GET /v1/models":                            {readers, 0, "List models", change, nil, []wire.Model{}},
	"GET /v1/models/{model}":                    {readers, 0, "Get a model with its versions", change, nil, wire.ModelView{}},
	"GET /v1/models/{model}/versions/{version}": {readers, 0, "Get a model version with its evaluation. The `version` parameter is a number, a stage or an alias", change, nil, wire.VersionView{}},
	"GET /v1/models/{model}/history":            {readers, 0, "Get a model's history of stage and alias changes", withChange(parameter{"at", "", "Return the history up to this time, such as 2006-01-02T15:04:05Z."}), nil, wire.HistoryReply{}},
	// a register stage promotes
	"POST /v1/models/{model}/promote":   {operators | worker, 0, "Promote a model version to a stage", nil, wire.Promote{}, wire.Outcome{}},
	"POST /v1/models/{model}/rollback":  {operators, 0, "Roll production back to the previous version", nil, wire.Promote{}, wire.Outcome{}},
	"POST /v1/models/{model}/alias":     {operators, 0, "Set or remove an alias of a model version", nil, wire.SetModel{}, wire.Outcome{}},
	"POST /v1/models/{model}/notes":     {operators, 0, "Set a model's notes", nil, wire.SetModel{}, wire.Outcome{}},
	"POST /v1/models/{model}/delete":    {operators, 0, "Delete a model version", nil, wire.DeleteVersion{}, wire.Outcome{}},
	"POST /v1/models/{model}/reproduce": {operators, 0, "Reproduce a model version from its manifest", nil, wire.ReproduceRequest{}, wire.SubmitReply{}},
	"GET /v1/evaluations/{job}/{stage}": {readers, 0, "Get the results of an evaluation", change, nil, wire.Evaluation{}},
	"GET /v1/keys":                      {readers, 0, "List the public keys that sign models", change, nil, []wire.SigningKey{}},

	"GET /v1/models/{model}/versions/{version}/evaluation": {readers, 0, "Get a version's evaluation report, with calibration and ROC curves and metrics by skill", nil, nil, wire.EvaluationReport{}},
	"GET /v1/models/{model}/versions/{version}/advice":     {readers, 0, "Check whether a version should be retrained, and why", nil, nil, wire.VersionAdvice{}},

	"GET /v1/deployments":         {readers, 0, "List deployments", change, nil, []wire.DeploymentView{}},
	"GET /v1/deployments/{model}": {readers, 0, "Get a deployment with its traffic split and live statistics", change, nil, wire.DeploymentView{}},
	// a deploy stage starts it
	"POST /v1/deployments/{model}/start":    {operators | worker, 0, "Deploy a model version", nil, wire.DeployRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/promote":  {operators, 0, "Send all traffic to the new version now", nil, wire.TrafficRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/rollback": {operators, 0, "Send all traffic back to the previous version", nil, wire.TrafficRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/traffic":  {operators, 0, "Set the traffic split manually", nil, wire.TrafficRequest{}, wire.Outcome{}},
	"POST /v1/deployments/{model}/stop":     {operators, 0, "Stop a deployment", nil, wire.UndeployRequest{}, wire.Outcome{}},

	"GET /v1/alerts":             {readers, 0, "List open alerts, followed by the most recently resolved alerts", withChange(parameter{"ended", 0, "Number of resolved alerts to include."}), nil, []wire.AlertView{}},
	"GET /v1/alerts/{id}":        {readers, 0, "Get an alert", change, nil, wire.AlertView{}},
	"POST /v1/alerts/{id}/ack":   {operators, 0, "Acknowledge an alert", nil, wire.AckRequest{}, wire.SubmitReply{}},
	"GET /v1/alert-settings":     {admin, 0, "Get the alert settings that override the coordinators' configuration files", nil, nil, wire.AlertSettings{}},
	"PUT /v1/alert-settings":     {admin, 0, "Set the alert settings (rules and receivers)", nil, wire.PutAlertSettings{}, wire.Outcome{}},
	"GET /v1/silences":           {readers, 0, "List silences", change, nil, []wire.Silence{}},
	"POST /v1/silences":          {operators, 0, "Create a silence, which suppresses notifications for matching alerts", nil, wire.SilenceRequest{}, wire.SubmitReply{}},
	"POST /v1/silences/{id}/end": {operators, 0, "End a silence", nil, nil, wire.SubmitReply{}},

	"GET /v1/nodes":                  {readers, 0, "List workers", change, nil, []wire.NodeView{}},
	"GET /v1/nodes/{node}":           {readers, 0, "Get a worker with its tasks", change, nil, wire.NodeView{}},
	"POST /v1/nodes/{node}/register": {worker, own, "Register a worker", nil, wire.Node{}, wire.RegisterReply{}},
	"POST /v1/nodes/{node}/renew":    {worker, own, "Renew a worker's lease", nil, wire.RenewRequest{}, wire.RenewReply{}},
	"GET /v1/nodes/{node}/tasks":     {worker, own, "List the tasks assigned to a worker", withChange(parameter{"session", "", "Session id of the worker's registration."}), nil, wire.TasksReply{}},
	"POST /v1/nodes/{node}/drain":    {operators | worker, own, "Drain a worker, so that it gets no new tasks", nil, nil, wire.SubmitReply{}},
	"POST /v1/nodes/{node}/undrain":  {operators, 0, "Return a drained worker to service", nil, nil, wire.SubmitReply{}},
	"POST /v1/tasks/result":          {worker, 0, "Report the result of a task", nil, wire.TaskResult{}, wire.Outcome{}},
	"POST /v1/tasks/checkpoint":      {worker, 0, "Report a checkpoint", nil, wire.PutCheckpoint{}, wire.Outcome{}},
	"POST /v1/tasks/epochs":          {worker, 0, "Report epoch metrics", nil, wire.PutEpochs{}, wire.Outcome{}},
	"POST /v1/tasks/plan":            {worker, 0, "Report which data a stage plans to read", nil, wire.PutPlan{}, wire.Outcome{}},
	"POST /v1/tasks/progress":        {worker, 0, "Report the progress of a task", nil, wire.Progress{}, struct{}{}},
	"POST /v1/tasks/muster":          {worker, 0, "Report that a task is ready for the next training round", nil, wire.RoundRequest{}, struct{}{}},
	"POST /v1/tasks/ready":           {worker, 0, "Report that a replica is ready", nil, wire.TaskReady{}, wire.Outcome{}},

	"GET /v1/datasets":              {readers, 0, "List datasets", change, nil, []wire.Dataset{}},
	"GET /v1/datasets/{id}":         {readers, 0, "Get a dataset", change, nil, wire.Dataset{}},
	"GET /v1/datasets/{id}/counts":  {readers, 0, "Count a dataset's answers by month, skill and student; the first request reads the whole dataset", nil, nil, wire.DatasetCounts{}},
	"GET /v1/datasets/{id}/lineage": {readers, 0, "Get a dataset's lineage: its source, columns, excluded rows and the jobs that used it", change, nil, wire.DatasetLineage{}},
	"POST /v1/datasets/{id}/delete": {operators, 0, "Delete a dataset", nil, wire.DeleteRequest{}, wire.SubmitReply{}},
	"GET /v1/features":              {readers, 0, "List the newest feature set of each pipeline", withChange(parameter{"all", "", "Set to 1 to list all feature sets."}), nil, []wire.FeatureSet{}},
	"GET /v1/features/diff":         {readers, 0, "Compare two feature sets", []parameter{{"a", "", "The first feature set: its id or the name of a pipeline."}, {"b", "", "The second feature set: its id or the name of a pipeline."}}, nil, wire.FeatureDiff{}},
	"GET /v1/features/{id}":         {readers, 0, "Get a feature set. If the id is a pipeline name, the response is that pipeline's newest feature set", nil, nil, wire.FeatureSetView{}},
	"GET /v1/features/{id}/students/{student}": {operators, readsStudents, "Get a student's features; the student id must be masked as in the feature set", []parameter{
		{"cut", 0, "Use only events before this time, in Unix microseconds."}, {"events", 0, "Number of the student's most recent events to include."},
	}, nil, wire.StudentFeatures{}},

	"/invocations": {operators | app, large | readsStudents | shared, "Get predictions for sequences of answers (MLflow scoring protocol; JSON or CSV)", []parameter{
		model,
		{"at", "", "Date of the next question, such as 2027-06-14. The default is immediately after each student's last answer."},
		{"zone", "", "Time zone of the `at` date and of times without an offset, such as Europe/Berlin. The default is UTC."},
	}, anyJSON, anyJSON},
	// one that goes back to its cluster sends those that it took meanwhile
	"POST /v1/students/{student}/attempts": {
		operators | app | coordinator, large | writesStudents | shared | idempotent, "Record a student's answers and get the prediction after the last answer. Status 202 means that the answers were recorded but no model responded",
		[]parameter{model, skill, stateFields},
		either{wire.AttemptRequest{}, struct {
			Attempts []wire.AttemptRequest `json:"attempts"`
		}{}},
		wire.AttemptsReply{},
	},
	"PUT /v1/students/{student}/attempts/{id}": {
		operators | app | coordinator, writesStudents | shared | idempotent, "Correct the answer with this id, or record the answer if the id is new. Status 202 means that no model responded",
		[]parameter{model, skill, stateFields},
		wire.AttemptRequest{},
		wire.AttemptsReply{},
	},
	"GET /v1/students": {operators | app, readsStudents | shared | idempotent, "List students with recorded answers, ordered by masked id", []parameter{limit, {"after", "", "Pagination: pass the `next` field of the previous response."}}, nil, wire.StudentsReply{}},
	"GET /v1/students/{student}": {operators | app, readsStudents | shared | idempotent, "Get a student's current mastery and answer history, newest answer first", []parameter{
		limit,
		{"before", 0, "Pagination: pass the `older` field of the previous response."},
		model,
		{"at", "", "Predict for this date, such as 2027-06-14, assuming no practice until then. The default is now."},
		{"zone", "", "Time zone of the `at` date, such as Europe/Berlin. The default is UTC."},
		skill,
		{"fields", "", "Comma-separated optional fields to return: `p`, `next`, `mastery`, `history`. The default is all."},
	}, nil, wire.StudentView{}},
	"POST /v1/students/{student}/next": {operators | app, readsStudents | shared | idempotent | readOnly, "Recommend a student's next question from a list of candidates, with the reason", []parameter{
		model,
		{"fields", "", "Comma-separated optional fields to return: `blocked`, `unknown`, `reason`. The default is all."},
	}, wire.NextRequest{}, wire.NextReply{}},
	"POST /v1/students/standing": {operators | app, readsStudents | shared | idempotent | readOnly, "Get the knowledge state of each student in a class", []parameter{
		model,
		{"at", "", "Alternative to the `at` field of the request body."},
		{"zone", "", "Alternative to the `zone` field of the request body."},
		skill,
		stateFields,
	}, wire.StandingsRequest{}, wire.StandingsReply{}},
	"GET /v1/models/{model}/live": {readers, 0, "Get a model's prediction quality on live answers", []parameter{
		{"version", 0, "Version number. The default is the version with the most traffic."}, {"days", 0, "Number of most recent days to include. The default is 28."},
	}, nil, wire.LiveReport{}},
	"GET /v1/items":          {operators | app, readsStudents | shared | idempotent, "List live statistics for each question since deployment. Questions that deviate most from the model's predictions come first", []parameter{model, limit}, nil, wire.ItemsReply{}},
	"GET /v1/gateway/status": {readers, 0, "Get the status of this coordinator's gateway", nil, nil, wire.GatewayStatus{}},
	"POST /v1/gateway/stats": {coordinator, 0, "Report a gateway's statistics to the leader", nil, wire.GatewayReport{}, nil},
	"POST /v1/attempts/seal": {worker, 0, "Seal the attempt log and list its segments", []parameter{{"after", 0, "Return only segments with attempts after this position in the log."}}, nil, wire.SealReply{}},
	"GET /v1/attempts":       {readers, 0, "Get the status of the attempt log", nil, nil, wire.AttemptLog{}},

	"GET /v1/students/{student}/certificate": {admin, readsStudents, "Get a student's signed erasure certificate; a 409 response lists the steps that remain", nil, nil, wire.SignedErasure{}},
}

// callersOf are the kinds of callers that have a role.
var callersOf = map[wire.Access]callers{ //nolint:gochecknoglobals // only read
	wire.AccessAdmin: admin, wire.AccessOperator: operator, wire.AccessViewer: viewer, wire.AccessApp: app,
	"": stranger,
}

func auditParameters() []parameter {
	return []parameter{
		{"from", 0, "Sequence number of the first line to return."},
		{"last", 0, "Return only this many of the newest lines."},
		{"since", 0, "Return only lines after this time, in Unix milliseconds."},
		{"student", "", "Return only lines about this student."},
		wait,
	}
}
