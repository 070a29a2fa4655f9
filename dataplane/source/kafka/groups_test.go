package kafka_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/source/kafka/kafkatest"
)

func TestRead_TakesOptionalGroupFields(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, `{"class":{"school":"north","grade":7},`+kafkatest.Attempt(0)[1:], kafkatest.Attempt(1))
	s, columns := b.Open(t, "a"), kafkatest.Columns()
	columns.Groups = []string{"class.school", "class.grade"}
	var got kafkatest.Taken
	if err := s.Read(t.Context(), kafkatest.Plan(t, s, nil), got.Reader(columns)); err != nil {
		t.Fatal(err)
	}
	want := kafkatest.Answers(0, 2)
	want[0].Groups = dataplane.JoinGroups([]string{"north", "7"})
	if d := cmp.Diff(want, got.Events); d != "" {
		t.Error(d)
	}
}
