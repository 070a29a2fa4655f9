//go:build interop

package kafkatest

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"cohort/dataplane/support/poll"
)

// Settle waits until a topic has no open transaction. Brokers write a transaction's end markers after they acknowledge
// the end to the producer.
func (b *Broker) Settle(t testing.TB, topic string) {
	t.Helper()
	poll.Until(t, "all transactions have ended", func() bool {
		stable, err := b.Admin.ListCommittedOffsets(t.Context(), topic)
		if err != nil {
			t.Fatal(err)
		}
		ends, err := b.Admin.ListEndOffsets(t.Context(), topic)
		if err != nil {
			t.Fatal(err)
		}
		same := true
		ends.Each(func(end kadm.ListedOffset) {
			o, _ := stable.Lookup(topic, end.Partition)
			same = same && o.Offset == end.Offset
		})
		return same
	})
}
