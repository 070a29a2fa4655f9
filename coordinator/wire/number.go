package wire

import "math"

// Number identifies a command permanently. Add new numbers, but never change or reuse one.
type Number uint16

// The commands.
const (
	CmdRegisterNode  Number = 1
	CmdNodeStatus    Number = 2
	CmdSubmitJob     Number = 3
	CmdStopJob       Number = 4
	CmdAssign        Number = 5
	CmdTaskResult    Number = 6
	CmdReleaseTasks  Number = 7
	CmdPutCheckpoint Number = 8
	CmdAddStages     Number = 9
	CmdFeatureLevel  Number = 10
	CmdPutPlan       Number = 11
	CmdRetryJob      Number = 12

	CmdPutSchedule     Number = 20
	CmdSetSchedule     Number = 21
	CmdFireSchedule    Number = 22
	CmdStartRun        Number = 23
	CmdTriggerSchedule Number = 24
	CmdDeleteSchedule  Number = 25
	CmdPutBackfill     Number = 26
	CmdStopBackfill    Number = 27
	CmdStepBackfill    Number = 28
	CmdWarnJob         Number = 29

	CmdCloseFan Number = 30

	CmdPutKey        Number = 40
	CmdPromote       Number = 41
	CmdSetModel      Number = 42
	CmdDeleteVersion Number = 43

	CmdTaskReady       Number = 50
	CmdStartDeployment Number = 51
	CmdMoveTraffic     Number = 52
	CmdStopDeployment  Number = 53
	CmdAppendAttempts  Number = 54
	CmdSealAttempts    Number = 55

	CmdPutAlerts  Number = 60
	CmdAckAlert   Number = 61
	CmdPutSilence Number = 62

	CmdFormRound   Number = 70
	CmdRecallTasks Number = 71
	CmdLimitStage  Number = 72

	CmdPutBackup           Number = 80
	CmdPutIncompleteBackup Number = 160
	CmdPutLostBlobs        Number = 161

	CmdPutToken     Number = 90
	CmdDeleteToken  Number = 91
	CmdPutAuthority Number = 92
	CmdPutAudit     Number = 95
	CmdPutEpochs    Number = 96

	CmdAppendJournal Number = 150
	CmdEditJournal   Number = 151 // like CmdAppendJournal, but recorded in the audit trail
	CmdSealJournal   Number = 152

	CmdDeleteJobs     Number = 100
	CmdForgetStudents Number = 101
	CmdErase          Number = 102
	CmdCleanedDisk    Number = 103
	CmdRetrainModel   Number = 105
	CmdPutErasures    Number = 106

	CmdMoveReplica Number = 110

	CmdPutQuestions Number = 120

	CmdPutAlertSettings Number = 125

	CmdMarkJob Number = 130

	CmdCreateModel   Number = 140
	CmdDescribeModel Number = 141
	CmdRenameModel   Number = 142
	CmdDeleteModel   Number = 143
	CmdTagModel      Number = 144
	CmdAddVersion    Number = 145
	CmdImportModel   Number = 146
	CmdImportVersion Number = 147

	CmdWriteOffBlob  Number = 165
	CmdReinstateBlob Number = 166

	CmdDropErasureLookups Number = 180

	CmdRecordDownload Number = 190

	CmdSuspendNode Number = 200
	CmdResumeNode  Number = 201

	CmdResolveItem    Number = 210
	CmdUndoResolution Number = 211
)

// command is the metadata of a command.
type command struct {
	level int    // the feature level that introduced it; a new command needs a new FeatureLevel
	name  string // for metrics and the audit trail
	// changes is a template that describes the command's target in the audit trail. It refers to fields of the JSON
	// body, as in "$model" or "${job.id}". It is set for commands that users and programs send, and for commands that
	// start jobs, because jobs read students' data. It is empty for internal commands, which are not audited.
	changes string
}

var commands = map[Number]command{ //nolint:gochecknoglobals // read-only
	CmdRegisterNode:    {1, "register_node", "${node.id}"},
	CmdNodeStatus:      {1, "node_status", "$node $status"},
	CmdSubmitJob:       {1, "submit_job", "${job.id}"},
	CmdStopJob:         {1, "stop_job", "$job"},
	CmdAssign:          {1, "assign", ""},
	CmdTaskResult:      {1, "task_result", "$task"},
	CmdReleaseTasks:    {1, "release_tasks", ""},
	CmdPutCheckpoint:   {1, "put_checkpoint", ""},
	CmdAddStages:       {1, "add_stages", ""},
	CmdFeatureLevel:    {1, "feature_level", "$level"},
	CmdPutPlan:         {2, "put_plan", ""},
	CmdRetryJob:        {2, "retry_job", "$job"},
	CmdPutSchedule:     {2, "put_schedule", "${schedule.name}"},
	CmdSetSchedule:     {2, "set_schedule", "$name paused=$paused"},
	CmdFireSchedule:    {2, "fire_schedule", ""},
	CmdStartRun:        {2, "start_run", "${job.id}"},
	CmdTriggerSchedule: {2, "trigger_schedule", "${job.id}"},
	CmdDeleteSchedule:  {2, "delete_schedule", "$name"},
	CmdPutBackfill:     {2, "put_backfill", "${backfill.schedule}"},
	CmdStopBackfill:    {2, "stop_backfill", "$id"},
	CmdStepBackfill:    {2, "step_backfill", "$id ${job.id}"},
	CmdWarnJob:         {2, "warn_job", ""},
	CmdCloseFan:        {3, "close_fan", ""},
	CmdPutKey:          {3, "put_key", "${key.id}"},
	CmdPromote:         {3, "promote", "$model@$version $stage"},
	CmdSetModel:        {3, "set_model", "$model@$version $alias"},
	CmdDeleteVersion:   {3, "delete_version", "$model@$version"},
	CmdTaskReady:       {3, "task_ready", ""},
	CmdStartDeployment: {3, "start_deployment", "$model@$version"},
	CmdMoveTraffic:     {3, "move_traffic", "$model"},
	CmdStopDeployment:  {3, "stop_deployment", "$model@$version"},
	CmdAppendAttempts:  {3, "append_attempts", "attempts"},
	CmdSealAttempts:    {3, "seal_attempts", ""},
	CmdPutAlerts:       {3, "put_alerts", ""},
	CmdAckAlert:        {3, "ack_alert", "$id"},
	CmdPutSilence:      {3, "put_silence", "${silence.id}"},
	CmdFormRound:       {4, "form_round", ""},
	CmdRecallTasks:     {4, "recall_tasks", ""},
	CmdPutBackup:       {5, "put_backup", "${backup.to}"},
	CmdPutToken:        {7, "put_token", "${token.name} ${token.role} ${token.id}"},
	CmdDeleteToken:     {7, "delete_token", "$id"},
	CmdPutAuthority:    {7, "put_authority", "${authority.id}"},
	CmdPutAudit:        {7, "put_audit", ""},
	CmdPutEpochs:       {7, "put_epochs", ""},
	CmdDeleteJobs:      {8, "forget", "$jobs $datasets"},
	CmdForgetStudents:  {8, "forget_students", "students"},
	CmdErase:           {8, "erase", ""},
	CmdCleanedDisk:     {8, "cleaned_disk", ""},
	CmdRetrainModel:    {8, "retrain_model", "${job.id}"},
	CmdPutErasures:     {8, "put_erasures", ""},
	CmdMoveReplica:     {8, "move_replica", ""},
	CmdPutQuestions:    {11, "put_questions", ""},

	CmdAppendJournal: {14, "append_journal", ""},
	CmdEditJournal:   {14, "edit_journal", "$journal, asked to $what"},
	CmdSealJournal:   {14, "seal_journal", ""},

	CmdPutIncompleteBackup: {LevelSafeguards, "put_incomplete_backup", "${backup.to}"},
	CmdPutLostBlobs:        {LevelSafeguards, "put_lost_blobs", ""},

	CmdPutAlertSettings: {12, "put_alert_settings", "alerts"},
	CmdMarkJob:          {13, "mark_job", "$job"},

	CmdCreateModel:   {14, "create_model", "$model"},
	CmdDescribeModel: {14, "describe_model", "$model"},
	CmdRenameModel:   {14, "rename_model", "$model to $to"},
	CmdDeleteModel:   {14, "delete_model", "$model"},
	CmdTagModel:      {14, "tag_model", "$model@$version $key"},
	CmdAddVersion:    {14, "add_version", "$model"},
	CmdImportModel:   {21, "import_model", "$model"},
	CmdImportVersion: {21, "import_version", "$model@$version"},

	CmdWriteOffBlob:  {15, "write_off_blob", "$hash, because: $reason"},
	CmdReinstateBlob: {15, "reinstate_blob", "$hash"},

	CmdDropErasureLookups: {LevelScale, "drop_erasure_lookups", ""},

	CmdRecordDownload: {19, "record_download", "$job"},

	CmdLimitStage: {LevelGrowthLimit, "limit_stage", ""},

	CmdSuspendNode: {LevelWorkerHealth, "suspend_node", ""},
	CmdResumeNode:  {LevelWorkerHealth, "resume_node", ""},

	CmdResolveItem:    {LevelResolutions, "resolve_item", "${resolution.model} ${resolution.item} ${resolution.verdict} ${resolution.until}"},
	CmdUndoResolution: {LevelResolutions, "undo_resolution", "$model $item $id"},
}

// Level returns the feature level that introduced the command, or math.MaxInt if the command is unknown.
func (n Number) Level() int {
	if c, ok := commands[n]; ok {
		return c.level
	}
	return math.MaxInt
}

// Name returns the command's name in metrics and in the audit trail.
func (n Number) Name() string { return commands[n].name }

// Changes returns the template that describes the command's target in the audit trail, such as "$model" or "${job.id}".
// The variables are fields of the command's JSON body. The template is empty if the command is not audited.
func (n Number) Changes() string { return commands[n].changes }
