package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"cohort/coordinator/wire"
)

// JobMetrics reads the metrics of a job's trainings by epoch, waiting up to wait for an index above
// the one given. job is an id, a prefix that only its id has, or a name, of which the newest job is
// meant.
func (c *Client) JobMetrics(ctx context.Context, job string, index uint64, wait time.Duration) (r wire.JobMetrics, next uint64, err error) {
	next, err = c.do(ctx, http.MethodGet, blockingQuery("/v1/jobs/"+escapePath(job)+"/metrics", index, wait), nil, &r)
	return r, next, err
}

// Compare reads the metrics of jobs side by side, named as for JobMetrics, and the settings that
// differ. Curves adds the metrics of all epochs.
func (c *Client) Compare(ctx context.Context, jobs []string, curves bool) (r wire.Comparison, err error) {
	q := url.Values{"job": jobs}
	if !curves {
		q.Set("epochs", "no")
	}
	_, err = c.do(ctx, http.MethodGet, "/v1/compare?"+q.Encode(), nil, &r)
	return r, err
}

// TestDifferences reads how the test AUC of each job after the first differs from that of the first.
func (c *Client) TestDifferences(ctx context.Context, jobs []string) (r []wire.TestDifference, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/compare/differences?"+url.Values{"job": jobs}.Encode(), nil, &r)
	return r, err
}
