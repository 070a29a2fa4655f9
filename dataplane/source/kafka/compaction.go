package kafka

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// WarnOfPause returns a warning for each topic whose compaction may have removed a tombstone during a pause between two reads.
func (k *Source) WarnOfPause(ctx context.Context, pause time.Duration) (warnings []string) {
	configs := k.topicConfigs(ctx)
	for _, topic := range k.topics {
		config, err := configs.On(topic, nil)
		if err != nil || !strings.Contains(configValue(config, "cleanup.policy"), "compact") {
			continue
		}
		retention, err := strconv.ParseInt(configValue(config, "delete.retention.ms"), 10, 64)
		if err != nil || pause.Milliseconds() <= retention {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("Kafka topic %s is compacted and keeps tombstones for %s (delete.retention.ms), but it was last read %s "+
			"before this run. Answers that were deleted in between may still be in the dataset. "+
			"To remove them, run the job once with --set fresh=true, which discards all stored answers that the source no longer has, "+
			"including expired answers. "+
			"To avoid this warning, run the job more often, or raise delete.retention.ms",
			topic, formatPeriod(time.Duration(retention)*time.Millisecond), formatPeriod(pause.Round(time.Second))))
	}
	return warnings
}

// topicConfigs returns the configurations that can be read. It ignores errors, because reading records does not require that permission.
func (k *Source) topicConfigs(ctx context.Context) kadm.ResourceConfigs {
	ctx, cancel := context.WithTimeout(ctx, k.timeout)
	defer cancel()
	configs, _ := k.admin.DescribeTopicConfigs(ctx, k.topics...)
	return configs
}

func configValue(topic kadm.ResourceConfig, key string) string {
	for _, c := range topic.Configs {
		if c.Key == key {
			return c.MaybeValue()
		}
	}
	return ""
}
