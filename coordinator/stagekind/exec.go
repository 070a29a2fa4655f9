package stagekind

import "cohort/dataplane/featurelevel"

// Exec runs a command on a worker that allows it. Its settings are in the key "exec" of the job
// file, not in "settings".
const Exec Kind = "exec"

var _ = defineKind(Exec, Definition{
	Levels:          []int{featurelevel.Initial, featurelevel.ExecResources},
	FailsExternally: true, Reusable: true, NeedsPermission: true, Listed: []string{"graph", "pipeline"},
})
