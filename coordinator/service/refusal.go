package service

import (
	"regexp"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// Refusal returns the error of a command that the state rejected, worded for users, or nil if the command succeeded.
//
// The replicated state stores the outcome of each request, and coordinators of two releases must reach equal states.
// The texts that package state stores therefore cannot change, and are reworded here instead.
func Refusal(out wire.Outcome) error {
	if out.Code == wire.OK {
		return nil
	}
	message := out.Error
	for _, r := range rewordings {
		message = r.stored.ReplaceAllString(message, r.shown)
	}
	return &wire.Error{Code: out.Code, Message: message}
}

// rewording maps an error text that package state stores to the text that users see.
type rewording struct {
	stored *regexp.Regexp
	shown  string // a template for Regexp.Expand
}

func newRewording(stored, shown string) rewording {
	return rewording{regexp.MustCompile(stored), shown}
}

var rewordings = []rewording{ //nolint:gochecknoglobals // never modified
	newRewording(`^the cluster has another authority by now$`, "the certificate authority (CA) was rotated in the meantime"),
	newRewording(`^role "researcher" is unknown$`,
		"the role researcher requires a finished cluster upgrade; run cohort operator upgrade finish"),
	newRewording(`^the settings of alerts have changed$`, "the alert settings have changed"),
	newRewording(`^(alert \S+) is over$`, "$1 is already resolved"),
	newRewording(`^(alert \S+) is acknowledged by (.*) already$`, "$1 was already acknowledged by $2"),
	newRewording(`^((?:job|backfill) \S+) is (\w+) already$`, "$1 is already $2"),
	newRewording(`^(schedule \S+) is paused already$`, "$1 is already paused"),
	newRewording(`^(schedule \S+: \S+) goes on`, "$1 is still running"),
	newRewording(`^(job \S+) is done: say from which stage to run it again$`, "$1 is done: specify the stage from which to run it again"),
	newRewording(`^(stage \S+) is a part of (\S+): run that again$`, "$1 is part of stage $2: retry from that stage"),
	newRewording(`^(\S+) names (job \S+) already:`, "$1 already refers to $2:"),
	newRewording(`^(job \S+) has a star$`, "$1 is starred"),
	newRewording(`^(job \S+) has evaluated (model \S+): delete that first$`, "$1 evaluated $2: delete that version first"),
	newRewording(`^(job \S+) has made (model \S+), which is reproduced from it: delete that first$`,
		"$1 created $2 and is needed to reproduce it: delete that version first"),
	newRewording(`^data set (\S+) is that of job (.*): delete them first, or with it \(--with-jobs\)$`,
		"dataset $1 is used by job $2: delete the jobs first, or use --with-jobs"),
	newRewording(`^data set (\S+) is what the next run of (schedule \S+) builds on$`, "dataset $1 is needed by the next run of $2"),
	newRewording(`^(no )?data set `, "${1}dataset "),
	newRewording(`^(version \d+ of model \S+) is on its way:`, "$1 is being rolled out:"),
	newRewording(`^(version \d+ of model \S+) has traffic: move that first$`, "$1 is receiving traffic: shift the traffic to another version first"),
	newRewording(`^(version \d+) is to have (-?\d+ %) of the traffic; want 0 to 100$`, "$1 cannot have $2 of the traffic: the range is 0 to 100"),
	newRewording(`^routes sum to (-?\d+ %), want 100$`, "routes sum to $1, but must sum to 100"),
	newRewording(`no other version has replicas that answered before$`, "no previously served version still has replicas"),
	newRewording(`: traffic is split between the version that answers and one on its way$`,
		": traffic can only be split between the serving version and a version that is being rolled out"),
	newRewording(`^(version \d+ of model \S+) has no weights any more: it had learned from a student who was forgotten$`,
		"the weights of $1 were deleted because it was trained on an erased student"),
	newRewording(`^(version \d+ of model \S+) is what a rollback goes to$`, "$1 is the target of a rollback"),
	newRewording(`^(".*") can't be the name of a model$`, "$1 is not a valid model name"),
	newRewording(`^pipelines have registered versions of (model \S+), so it is not `, "pipelines have registered versions of $1, so it cannot be "),
	newRewording(`only an admin may pass over gates: name the admin token`, phrase.OverrideDenied.Format()+": pass the admin token"),
	newRewording(`passing over gates needs a reason, which is kept$`, "overriding gates requires a reason, which is recorded in the model's history"),
	newRewording(`, but in production is (.*): evaluate it again$`, ", but production now has $1: evaluate it again by running its job file"),
	newRewording(`; it stays out until a person runs `, "; it is not deployed or promoted again until a user runs "),
}
