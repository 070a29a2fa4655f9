package kafka

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// WarnOfRetention implements source.GapCounter.
func (k *Source) WarnOfRetention(ctx context.Context, interval time.Duration) (warnings []string) {
	needed := 2 * interval.Milliseconds()
	configs := k.topicConfigs(ctx)
	for _, topic := range k.topics {
		config, err := configs.On(topic, nil)
		if err != nil || !strings.Contains(configValue(config, "cleanup.policy"), "delete") {
			continue
		}
		retention, err := strconv.ParseInt(configValue(config, "retention.ms"), 10, 64)
		isUnlimited := retention < 0
		if err != nil || isUnlimited || retention >= needed {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("Kafka topic %s keeps records for %s, and the schedule's runs are up to %s apart, so one "+
			"missed run can lose records. Raise the topic's retention.ms to at least %d, or run the job more often",
			topic, formatPeriod(time.Duration(retention)*time.Millisecond), formatPeriod(interval), needed))
	}
	return warnings
}
