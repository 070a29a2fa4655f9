package kafka

import (
	"context"
	"encoding/json"
	"slices"

	"cohort/dataplane/settings"
)

// Resumes implements source.Resumer. Topic IDs identify the source. If the brokers report none, a common address does.
func (k *Source) Resumes(ctx context.Context, old settings.Source, last json.RawMessage) (bool, error) {
	before, err := parseKafkaPlan(last)
	if err != nil {
		return false, err
	}
	current, err := k.listOffsets(ctx, k.topics)
	if err != nil {
		return false, err
	}
	ids := map[string]string{}
	for _, t := range current {
		ids[t.Topic] = t.ID
	}
	sharesBroker := slices.ContainsFunc(old.Kafka.Brokers, func(b string) bool { return slices.Contains(k.brokers, b) })
	for _, t := range before.Topics {
		id, isSelected := ids[t.Topic]
		isSame := id == t.ID
		if id == "" || t.ID == "" {
			isSame = sharesBroker
		}
		if !isSelected || !isSame {
			return false, nil
		}
	}
	return true, nil
}
