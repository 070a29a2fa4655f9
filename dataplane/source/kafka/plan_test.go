package kafka_test

import (
	"testing"

	"cohort/dataplane/source/kafka/kafkatest"
)

func TestPlan_RejectsAddedPartitionThatWasTrimmed(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 2)...)
	s := b.Open(t, "a")
	first := kafkatest.Plan(t, s, nil)
	if _, err := b.Admin.CreatePartitions(t.Context(), 1, "a"); err != nil {
		t.Fatal(err)
	}
	b = kafkatest.Connect(t, b.Brokers)
	b.Send(t, "a", 1, kafkatest.Attempts(2, 6)...)
	b.Retain(t, "a", 1, 3)
	_, _, err := s.Plan(t.Context(), first)
	kafkatest.Refused(t, err, "a/1", "below 3", "3 records expired unread")
	if got := kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events; len(got) != 3 {
		t.Errorf("a full read gave %d events, want 3", len(got))
	}
}

func TestPlan_CountsAcceptedGapOnce(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 2)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 2)...)
	s := b.Open(t, "a")
	first := kafkatest.Plan(t, s, nil)
	b.Send(t, "a", 0, kafkatest.Attempts(2, 5)...)
	b.Send(t, "a", 1, kafkatest.Attempts(5, 9)...)
	b.Retain(t, "a", 0, 5)
	b.Retain(t, "a", 1, 4)

	s.AcceptGap = true
	second := kafkatest.Plan(t, s, first)
	if gap, err := s.Gap(second); gap != 7 || err != nil {
		t.Errorf("got a gap of %d and error %v, want 7", gap, err)
	}
	s.AcceptGap = false
	if _, more, err := s.Plan(t.Context(), second); more || err != nil {
		t.Errorf("after the gap: got new records %t and error %v, want neither", more, err)
	}
}

func TestPlan_MeasuresRecordedGapFromEmptyPlan(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	s := b.Open(t, "a")
	s.RecordsGaps = true
	empty, more, err := s.Plan(t.Context(), nil)
	if more || err != nil {
		t.Fatalf("got new records %t and error %v, want neither", more, err)
	}
	b.Send(t, "a", 0, kafkatest.Attempts(0, 5)...)
	b.Retain(t, "a", 0, 2)
	if gap, err := s.Gap(kafkatest.Plan(t, s, empty)); gap != 2 || err != nil {
		t.Errorf("got a gap of %d and error %v, want 2", gap, err)
	}
}
