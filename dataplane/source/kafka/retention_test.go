package kafka_test

import (
	"testing"
	"time"

	"cohort/dataplane/source/kafka/kafkatest"
)

func TestWarnOfRetention_NeedsTwoIntervals(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	for topic, c := range map[string]struct {
		policy, retention string
		want              int
	}{
		"short":     {"delete", "119999", 1},
		"enough":    {"delete", "120000", 0},
		"unlimited": {"delete", "-1", 0},
		"compacted": {"compact", "60000", 0},
		"both":      {"compact,delete", "60000", 1},
	} {
		config := map[string]*string{"cleanup.policy": &c.policy, "retention.ms": &c.retention}
		if _, err := b.Admin.CreateTopic(t.Context(), 1, 1, config, topic); err != nil {
			t.Fatal(err)
		}
		if got := b.Open(t, topic).WarnOfRetention(t.Context(), time.Minute); len(got) != c.want {
			t.Errorf("%s: got warnings %q, want %d", topic, got, c.want)
		}
	}
}
