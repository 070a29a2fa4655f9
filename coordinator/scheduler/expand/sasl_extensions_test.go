package expand_test

import (
	"testing"

	"cohort/coordinator/scheduler/expand"
	"cohort/dataplane/featurelevel"
)

func TestSubmit_RefusesSASLExtensionsBeforeUpgrade(t *testing.T) {
	t.Parallel()
	const job = `{name: nightly, kind: pipeline, source: {kind: kafka, kafka: {brokers: ["broker:9092"], topics: [a],
  sasl: {mechanism: oauthbearer, token: "env:TOKEN", extensions: {logicalCluster: lkc-a}}}}}`
	if _, err := expand.Submit(job, expand.Run{Level: featurelevel.UniformSources - 1}); err == nil {
		t.Error("before the upgrade is finished: got no error, want a refusal")
	}
	if _, err := expand.Submit(job, expand.Run{Level: featurelevel.UniformSources}); err != nil {
		t.Error(err)
	}
}
