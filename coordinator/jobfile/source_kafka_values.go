package jobfile

import (
	"maps"
	"net/url"
	"slices"
)

// checkRegistry checks the schema registry. Its errors never contain the URL, which may include a password.
func checkRegistry(d *decoder, r *RegistrySpec) {
	const path = "source.kafka.registry"
	if *r == (RegistrySpec{}) && !d.has(path) {
		return
	}
	u, err := url.Parse(r.URL)
	switch {
	case r.URL == "":
		d.errorAt(path+".url", "is missing: use http://HOST:PORT or https://HOST:PORT")
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "":
		d.errorAt(path+".url", "is not a URL such as https://registry.example.org:8081")
	case u.User != nil:
		d.errorAt(path+".url", "contains credentials: move them to source.kafka.registry.user and password")
	case u.RawQuery != "" || u.Fragment != "":
		d.errorAt(path+".url", "must not have query parameters")
	}
	if r.User != "" || r.Password != "" {
		d.checkReference(path+".user", r.User)
		d.checkReference(path+".password", r.Password)
	}
}

// checkTopicColumns checks that per-topic overrides refer only to listed topics, and only to fields that data.columns
// maps.
func checkTopicColumns(d *decoder, k *KafkaSpec, all Columns) {
	for _, topic := range slices.Sorted(maps.Keys(k.Columns)) {
		c := k.Columns[topic]
		path := "source.kafka.columns." + topic
		if !slices.Contains(k.Topics, topic) {
			d.errorAt(path, "is not listed in source.kafka.topics")
		}
		for _, f := range []struct{ name, here, all string }{
			{"item", c.Item, all.Item}, {"id", c.ID, all.ID}, {"elapsed", c.Elapsed, all.Elapsed}, {"order", c.Order, all.Order},
		} {
			if f.here != "" && f.all == "" {
				d.errorAt(path+"."+f.name, "overrides data.columns.%s, which is not set: set that key to the column that the other topics use", f.name)
			}
		}
	}
}
