package jobfile

import (
	"fmt"
	"regexp"
)

var hostPort = regexp.MustCompile(`^[A-Za-z0-9._:\[\]-]+:[0-9]{1,5}$`)

func checkKafka(d *decoder, s *Spec) {
	k := &s.Source.Kafka
	if len(k.Brokers) == 0 {
		d.errorAt("source.kafka.brokers", "is missing: list the brokers as HOST:PORT")
	}
	for j, b := range k.Brokers {
		if !hostPort.MatchString(b) {
			d.errorAt(fmt.Sprintf("source.kafka.brokers[%d]", j), "is not HOST:PORT")
		}
	}
	if len(k.Topics) == 0 {
		d.errorAt("source.kafka.topics", "is missing: list the topics to read")
	}
	if (k.TLS.Cert == "") != (k.TLS.Key == "") {
		d.errorAt("source.kafka.tls", "needs both cert and key, or neither")
	}
	checkSASL(d, &k.SASL)
	checkRegistry(d, &k.Registry)
	checkTopicColumns(d, k, s.Data.Columns)
}
